// What each caption claims of its picture, by lesson and step. The captions are in
// internal/bench/raft/course/lessons.go, and lessons.test.js runs these checks.

import assert from 'node:assert/strict';

/** @import {DrawnNode, Picture} from './picture.js' */

/**
 * @typedef {object} Context
 * @property {DrawnNode[]} all
 * @property {DrawnNode[]} named the nodes in the step's sentence, in order
 * @property {number[]} numbers the terms, indexes and values in that sentence, in order
 * @property {(role: string) => DrawnNode[]} cast the nodes that have a role in the scenario
 * @property {(step: string) => Picture} earlier the picture at an earlier pause
 * @property {number} untilNext milliseconds until the next pause
 * @property {(ms: number) => Promise<Picture>} ahead for what the caption says to watch
 */

/** @typedef {Picture & Context} Pause */
/** @typedef {Record<string, (pause: Pause) => void | Promise<void>>} Claims */

// The timing of a lesson, in milliseconds.
const LATENCY = 40;
const MIN_TIMEOUT = 1000;

/** @type {(nodes: DrawnNode[]) => string[]} */
const ids = (nodes) => nodes.map((node) => node.id).sort();

/** @type {(pause: Pause, ...nodes: DrawnNode[]) => DrawnNode[]} */
const others = ({ all }, ...nodes) => all.filter((node) => !nodes.includes(node));

/** @type {(pause: Pause, index: number, term: number) => string[]} */
const holders = ({ all }, index, term) => ids(all.filter((node) => node.log[index] === term));

/** @type {(pause: Pause, candidate: DrawnNode) => DrawnNode[]} */
const votersOf = ({ all }, { id, term }) => all.filter((n) => n.vote === id && n.term === term);

/** @type {(node: DrawnNode, role: string, term?: number) => void} */
function assertRole(node, role, term = node.term) {
  assert.deepEqual([node.id, node.role, node.term], [node.id, role, term]);
}

/** @type {(pause: Pause, side: DrawnNode[]) => void} */
function assertCutOff(pause, side) {
  const links = side.flatMap((a) => others(pause, ...side)
    .flatMap((b) => [`${a.id} ${b.id}`, `${b.id} ${a.id}`]));
  assert.deepEqual(pause.cuts.toSorted(), links.sort());
}

/** @type {(picture: {messages: string[]}, pattern: string) => void} */
function assertMessage({ messages }, pattern) {
  assert.match(messages.join('\n'), new RegExp(`^${pattern}`, 'm'));
}

/** @type {(pause: Pause, index: number) => void} */
function assertUncommitted({ all }, index) {
  assert.deepEqual(ids(all.filter((node) => node.commit >= index)), []);
}

/** @type {(pause: Pause, leader: DrawnNode, term: number) => void} */
function assertElected(pause, leader, term) {
  assertRole(leader, 'leader', term);
  assert.ok(votersOf(pause, leader).length >= 3);
}

/** @type {(node: DrawnNode, value: number) => void} */
function assertValue(node, value) {
  assert.match(node.values, new RegExp(`: ${value}\\b`)); // each write has a new value
}

/** @type {Claims} */
const election = {
  leader(pause) {
    const { named: [leader], numbers: [term] } = pause;
    assertRole(leader, 'leader', term);
    assert.deepEqual(pause.cuts, []);
    assertMessage(pause, `AppendEntries ${leader.id} → n.$`); // without entries
    for (const node of others(pause, leader)) {
      assertRole(node, 'follower', term);
      assert.ok(node.elapsed < MIN_TIMEOUT);
    }
  },
  cut(pause) {
    assertCutOff(pause, pause.named);
    const followers = others(pause, ...pause.named);
    assert.ok(followers.every((node) => node.role === 'follower' && node.elapsed >= 0));
    assert.ok(followers.some((node) => node.timeout > node.elapsed), 'a timer runs out');
  },
  candidate(pause) {
    const { named: [candidate], numbers: [term] } = pause;
    assertRole(candidate, 'candidate', term);
    assert.equal(candidate.vote, candidate.id);
    for (const { id } of others(pause, candidate, ...pause.cast('old leader'))) {
      assertMessage(pause, `RequestVote ${candidate.id} → ${id}`);
    }
  },
  vote({ named: [voter, candidate], numbers: [term] }) {
    assertRole(voter, 'follower', term);
    assert.equal(voter.vote, candidate.id);
    assert.deepEqual(voter.log, candidate.log);
  },
  elected(pause) {
    const { named: [leader], numbers: [term] } = pause;
    assertElected(pause, leader, term);
    assertCutOff(pause, pause.cast('old leader'));
    assert.equal(leader.log[leader.last], term);
    assertMessage(pause, `AppendEntries ${leader.id} →`);
  },
  healed(pause) {
    const { named: [old], numbers: [term] } = pause;
    assertRole(old, 'leader', term);
    assert.deepEqual(pause.cuts, []);
    assertMessage(pause, `AppendEntries reply n. → ${old.id} .*rejected(?!.*dropped)`);
  },
  'stepped-down'({ named: [old], cast }) {
    assertRole(old, 'follower', cast('leader')[0].term);
  },
};

/** @type {(pause: Pause) => void} */
function assertTie(pause) {
  const candidates = pause.cast('candidates');
  for (const node of candidates) assertRole(node, 'candidate', candidates[0].term);
  assert.ok(pause.cast('voters').every((node) => ids(candidates).includes(node.vote)));
}

/** @type {Claims} */
const splitVote = {
  cut({ named: [leader, ...rivals], cuts }) {
    assert.deepEqual(cuts, []);
    assertRole(leader, 'leader');
    for (const node of rivals) {
      assertRole(node, 'follower', leader.term);
      assert.ok(node.timeout > node.elapsed, 'its timer runs out');
    }
  },
  candidates(pause) {
    for (const node of pause.named) {
      assertRole(node, 'candidate', pause.numbers[0]);
      assert.deepEqual(ids(votersOf(pause, node)), [node.id]);
    }
  },
  split(pause) {
    const [a, forA, b, forB] = pause.named;
    assertTie(pause);
    assert.deepEqual([forA.vote, forB.vote], [a.id, b.id]);
    const [fifth] = others(pause, ...pause.named);
    assert.equal(fifth.term, a.term);
    assert.equal(fifth.vote, a.id);
    assert.ok(!pause.messages.includes(`RequestVote reply ${fifth.id} → ${a.id} yes`), 'dropped');
  },
  'second-request'(pause) {
    assertTie(pause);
    for (const { id, vote } of pause.cast('voters')) {
      const other = pause.cast('candidates').find((node) => node.id !== vote).id;
      assertMessage(pause, `RequestVote reply ${id} → ${other} no`);
    }
  },
  elected(pause) {
    const { named: [leader], numbers: [term] } = pause;
    assertElected(pause, leader, term);
    const tied = pause.earlier('split').nodes[leader.id].term;
    assert.ok(term > tied);
    assert.ok(pause.all.every((node) => !Object.values(node.log).includes(tied)));
  },
};

/** @type {Claims} */
const leaderCutOff = {
  cut(pause) {
    assertCutOff(pause, pause.cast('minority'));
    assertRole(pause.cast('old leader')[0], 'leader');
  },
  uncommitted(pause) {
    const { named: [old], numbers: [index] } = pause;
    assert.deepEqual(holders(pause, index, old.term), ids(pause.cast('minority')));
    assertUncommitted(pause, index);
    assertCutOff(pause, pause.cast('minority'));
    assert.ok(pause.operations.some((text) => text.startsWith('… write')), 'the client waits');
  },
  elected(pause) {
    const { named: [leader], numbers: [term], cast } = pause;
    const [old] = cast('old leader');
    assertElected(pause, leader, term);
    assertRole(old, 'leader');
    assert.ok(old.term < term);
    assert.deepEqual(holders(pause, old.last, old.term), ids(cast('minority')));
  },
  committed(pause) {
    const { named: [leader], numbers: [index], cast } = pause;
    const [old] = cast('old leader');
    assert.deepEqual(holders(pause, index, leader.term), ids(cast('majority')));
    assert.deepEqual(holders(pause, index, old.term), ids(cast('minority')));
    assert.equal(leader.commit, leader.last);
    assert.ok(cast('minority').every((node) => node.commit < index));
  },
  'stale-append'(pause) {
    const [old] = pause.cast('old leader');
    assertRole(old, 'leader', pause.numbers[0]);
    for (const node of pause.cast('majority')) {
      assert.ok(node.term > old.term);
      assertMessage(pause, `AppendEntries ${old.id} → ${node.id}`);
    }
  },
  healed(pause) {
    assert.deepEqual(pause.cuts, []);
    const { last, term } = pause.earlier('uncommitted').nodes[pause.cast('old leader')[0].id];
    assert.deepEqual(holders(pause, last, term), ids(pause.cast('minority')));
  },
  'stepped-down'({ named: [old], numbers: [index], cast }) {
    const [leader] = cast('leader');
    assertRole(old, 'follower', leader.term);
    assert.equal(old.log[index], leader.log[index]);
  },
};

/** @type {Claims} */
const logRepair = {
  cut(pause) {
    const [old] = pause.named;
    assertCutOff(pause, [old]);
    for (const node of others(pause, old)) {
      assert.ok(node.last < old.last);
      assertUncommitted(pause, node.last + 1);
    }
  },
  diverged({ named: [leader], numbers: [term, index], cast }) {
    const [old] = cast('old leader');
    assertRole(leader, 'leader', term);
    assert.ok(leader.commit >= index);
    assert.ok(old.log[index - 1] && old.log[index]);
    for (const [i, entry] of Object.entries(old.log)) {
      assert.equal(leader.log[i] === entry, Number(i) < index, `index ${i}`);
    }
  },
  elected(pause) {
    const { named: [leader], numbers: [term] } = pause;
    assertElected(pause, leader, term);
    assert.equal(leader.log[leader.last], term);
    for (const { next, match } of others(pause, leader)) {
      assert.deepEqual({ next, match }, { next: leader.last, match: 0 });
    }
  },
  async mismatch(pause) {
    const { named: [old], numbers: [index, term] } = pause;
    assert.deepEqual(pause.cuts, []);
    assert.notEqual(old.log[index], term);
    assertMessage(pause, `AppendEntries reply ${old.id} → .*rejected`);
    for (let ms = LATENCY; ms < pause.untilNext; ms += LATENCY) {
      if ((await pause.ahead(ms)).nodes[old.id].next < old.next) return;
    }
    assert.fail('nextIndex does not fall before the next caption');
  },
  repaired({ named: [leader, old], earlier }) {
    assert.deepEqual(old.log, leader.log);
    for (const [i, entry] of Object.entries(earlier('elected').nodes[leader.id].log)) {
      if (i in leader.log) assert.equal(leader.log[i], entry);
    }
  },
};

/** @type {Claims} */
const figure8 = {
  a(pause) {
    const { named, numbers: [index, term] } = pause;
    assertRole(named[0], 'leader', term);
    assert.deepEqual(holders(pause, index, term), ids(named));
    assert.equal(named.length, 2);
    assertUncommitted(pause, index);
  },
  b(pause) {
    const { named: [rival], numbers: [term, index] } = pause;
    assertElected(pause, rival, term);
    assert.deepEqual(holders(pause, index, term), [rival.id]);
    assert.ok(pause.cast('voters').every((node) => node.last < index));
    assert.ok(pause.cast('leader')[0].term < term);
    assert.ok(others(pause, rival).every((node) => node.log[node.last] < term));
  },
  c(pause) {
    const { named: [leader], numbers: [term, oldTerm] } = pause;
    const index = pause.earlier('a').nodes[leader.id].last;
    assertRole(leader, 'leader', term);
    assert.ok(holders(pause, index, oldTerm).length >= 3);
    assert.ok(others(pause, leader).filter((node) => node.match === index).length >= 2);
    assert.deepEqual(holders(pause, index + 1, term), [leader.id]);
    assertUncommitted(pause, index);
  },
  d(pause) {
    const { named: [rival], numbers: [term, index] } = pause;
    assertRole(rival, 'leader', term);
    const entry = pause.earlier('b').nodes[rival.id].log[index];
    assert.deepEqual(holders(pause, index, entry), ids(others(pause, ...pause.cast('leader'))));
    assert.ok(pause.cast('leader')[0].commit < index);
  },
};

/** @type {Claims} */
const staleRead = {
  'first-write'({ named: [leader], numbers: [term, value], all }) {
    assertRole(leader, 'leader', term);
    for (const node of all) assertValue(node, value);
  },
  cut(pause) {
    const [old] = pause.named;
    assertCutOff(pause, [old]);
    assertRole(old, 'leader');
    assert.deepEqual(ids(pause.all.filter((node) => node.elapsed === undefined)), [old.id]);
  },
  'second-write'({ named: [leader], numbers: [value], cast, earlier }) {
    const [old] = cast('old leader');
    assertValue(leader, value);
    assertRole(old, 'leader');
    assert.equal(old.values, earlier('first-write').nodes[old.id].values);
    assert.notEqual(old.values, leader.values);
  },
  read(pause) {
    const [old] = pause.named;
    const before = pause.earlier('second-write').nodes[old.id];
    assertCutOff(pause, [old]);
    assert.deepEqual([old.commit, old.values], [before.last, before.values]);
    assert.ok(pause.operations.some((text) => /^… read key \d+$/.test(text)), 'the client waits');
  },
  'stepped-down'({ named: [old], cast, cuts, operations }) {
    assertRole(old, 'follower', cast('leader')[0].term);
    assert.deepEqual(cuts, []);
    assert.ok(!operations.some((text) => text.startsWith('✓ read')));
  },
};

/** @type {(node: DrawnNode, snapshot: number, last: number) => void} */
function assertCommittedLog(node, snapshot, last) {
  assert.deepEqual([node.id, node.snapshot, node.last, node.commit],
    [node.id, snapshot, last, last]);
}

/** @type {Claims} */
const snapshotLesson = {
  cut(pause) {
    const { named: [follower], numbers: [end] } = pause;
    assertCutOff(pause, [follower]);
    assert.equal(follower.last, end);
  },
  behind({ named: [leader, follower], numbers: [index] }) {
    assert.deepEqual([leader.last, leader.commit], [index, index]);
    assert.ok(follower.last < index && leader.snapshot < index);
  },
  compacted(pause) {
    const { named: [leader], numbers: [index] } = pause;
    const [follower] = pause.cast('follower');
    for (const node of others(pause, follower)) {
      assertCommittedLog(node, index, index);
      assert.equal(node.values, leader.values);
    }
    assert.equal(follower.term, leader.term);
  },
  sent(pause) {
    const { named: [follower, leader], numbers: [needed] } = pause;
    assert.deepEqual([pause.cuts, follower.last + 1], [[], needed]);
    assert.ok(leader.snapshot >= needed);
    assertMessage(pause, `InstallSnapshot ${leader.id} → ${follower.id}`);
  },
  installed({ named: [follower], numbers: [index], cast, earlier }) {
    const [leader] = cast('leader');
    assertCommittedLog(follower, index, index);
    assert.equal(follower.values, earlier('compacted').nodes[leader.id].values);
    assert.ok(follower.last < leader.last);
  },
  'caught-up'({ named: [follower], numbers: [index], all, earlier }) {
    for (const node of all) {
      assertCommittedLog(node, earlier('installed').nodes[follower.id].snapshot, index);
      assert.equal(node.values, follower.values);
    }
  },
};

/** @type {Record<string, Claims>} */
export const CLAIMS = {
  election,
  'split-vote': splitVote,
  'leader-cut-off': leaderCutOff,
  'log-repair': logRepair,
  'figure-8': figure8,
  'stale-read': staleRead,
  snapshot: snapshotLesson,
};
