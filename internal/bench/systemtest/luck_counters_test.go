package systemtest

import "time"

// This file has the counters of TestLuck that are kept in seq-kv.

var plainRead = inService("seq-kv", func(c *storedCounter) {
	c.sync = func(then func()) { then() }
})

var twoReads = inService("seq-kv", func(c *storedCounter) {
	c.sync = func(then func()) { c.read(func(int) { then() }) }
})

var constantWrite = inService("seq-kv", func(c *storedCounter) {
	c.sync = func(then func()) {
		c.call(c.service, "write", fields{"key": "sync", "value": 1}, func(letter) { then() })
	}
})

// unchangingCAS reads until a cas from the value to itself succeeds.
var unchangingCAS = inService("seq-kv", func(c *storedCounter) {
	c.on["read"] = func(m letter) {
		c.read(func(value int) {
			c.cas(m, value, func(reply letter) { // a read has no delta
				if reply.failed() {
					c.on["read"](m)
				} else {
					c.ok(m, fields{"value": value})
				}
			})
		})
	}
})

var pollingCounter = inService("seq-kv", func(c *storedCounter) {
	cached := 0
	c.every(5*time.Second, func() { c.read(func(value int) { cached = value }) })
	c.on["read"] = func(m letter) { c.ok(m, fields{"value": cached}) }
})

var pausingCounter = inService("seq-kv", func(c *storedCounter) {
	c.write = func(m letter, from int) {
		c.cas(m, from, func(reply letter) {
			if reply.failed() {
				c.after(100*time.Millisecond, func() { c.on["add"](m) })
			} else {
				c.ok(m, nil)
			}
		})
	}
})

var lockingCounter = inService("seq-kv", func(c *storedCounter) {
	serve := func(m letter, reply func(sum int) fields) {
		c.lock(func() {
			c.read(func(sum int) {
				c.set(c.key, sum+m.int("delta"), func() {
					c.set("lock", 0, func() { c.ok(m, reply(sum)) })
				})
			})
		})
	}
	c.on["add"] = func(m letter) { serve(m, func(int) fields { return nil }) }
	c.on["read"] = func(m letter) { serve(m, func(sum int) fields { return fields{"value": sum} }) }
})

func (c *storedCounter) set(key string, value int, then func()) {
	c.call(c.service, "write", fields{"key": key, "value": value}, func(letter) { then() })
}

// lock waits with plain reads until the lock is free, and then tries to take it.
func (c *storedCounter) lock(then func()) {
	retry := func() { c.after(20*time.Millisecond, func() { c.lock(then) }) }
	take := fields{"key": "lock", "from": 0, "to": 1, "create_if_not_exists": true}
	c.call(c.service, "read", fields{"key": "lock"}, func(held letter) {
		if held.int("value") == 1 {
			retry()
			return
		}
		c.call(c.service, "cas", take, func(reply letter) {
			if reply.failed() {
				retry()
			} else {
				then()
			}
		})
	})
}
