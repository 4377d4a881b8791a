package clock

// leastIdle is the share of idle CPU time below which a machine counts as saturated.
const leastIdle = 0.03

// Saturation starts measuring the machine's CPU use. The returned function reports whether the CPUs
// have been saturated since then, in which case an unresponsive node may simply not have been
// scheduled.
func Saturation() func() bool {
	idle, all := cpuTime()
	return func() bool {
		idleNow, allNow := cpuTime()
		return allNow > all && float64(idleNow-idle) < leastIdle*float64(allNow-all)
	}
}
