// Reads the run that the page embeds. player_encoding.go describes the binary format.
// All times are milliseconds since the first operation.

/**
 * Consecutive log entries of one term. The variant tells apart entries that have the same index
 * and term but different contents; it is 0 for the first one seen.
 * @typedef {{term: number, variant: number, count: number}} EntryRun
 */

/**
 * The fields of a Raft message or of a status reply. A field that the message lacks is undefined.
 * @typedef {object} Fields
 * @property {string} [rpc] the kind of Raft message, or "status"
 * @property {string} [origin] the logical sender of a relayed message
 * @property {string} [target] the logical receiver of a relayed message
 * @property {number} [msgId]
 * @property {number} [inReplyTo]
 * @property {number} [term]
 * @property {number} [lastLogIndex]
 * @property {number} [lastLogTerm]
 * @property {number} [prevLogIndex]
 * @property {number} [prevLogTerm]
 * @property {EntryRun[]} [entries]
 * @property {number} [leaderCommit]
 * @property {number} [lastIncludedIndex]
 * @property {number} [lastIncludedTerm]
 * @property {boolean} [chunk] set if an InstallSnapshot has only a part of its snapshot
 * @property {boolean} [voteGranted]
 * @property {boolean} [success]
 * @property {number} [matchIndex]
 * @property {string} [role]
 * @property {string} [votedFor]
 * @property {number} [commitIndex]
 * @property {number} [snapshotIndex] the last index of the node's snapshot, in a status reply
 * @property {string} [loss] why any kind of message was lost, if the journal says so
 */

/**
 * @typedef {object} Message
 * @property {number} id its id in messages.jsonl
 * @property {string} from
 * @property {string} to
 * @property {string} type
 * @property {number} sent
 * @property {number} end when it was received, dropped or lost
 * @property {string} fate one of FATES
 * @property {Fields} fields
 */

/**
 * An event of the run; see event in events.go. The viewer can jump to all but the leaderships.
 * @typedef {object} Mark
 * @property {number} at
 * @property {number} [to] the end of a fault, a change, a crash or a leadership
 * @property {'anomaly' | 'step' | 'caption' | 'fault' | 'change' | 'crash' | 'leader'} kind
 * @property {number} [term] that of a leadership
 * @property {string} title
 * @property {string} [text]
 * @property {string} [code] the function that a caption names
 * @property {boolean} [first] set on the mark of the problem to start with
 * @property {boolean} [stop] set on the last mark of a scenario that was not reached
 * @property {string[]} [nodes]
 * @property {number[]} [messages] the ids of the messages that prove a finding
 * @property {MarkOperation[]} [operations] the operations of a finding
 */

/**
 * A period in which the same faults are active.
 * @typedef {object} Phase
 * @property {number} at
 * @property {string} [text] the active faults; undefined if there are none
 * @property {string[]} [down]
 * @property {string[]} [paused]
 * @property {string[]} [wiped] those of down that a wipe has hit
 * @property {number[]} [groups] each node's side of a partition
 * @property {[number, number][]} [cuts] sender and receiver of each cut link, in small clusters
 * @property {[number, number][]} [degraded] those of each link that is slow or lossy
 */

/**
 * What a log entry does to the stored values; see playerCommand in player_commands.go.
 * @typedef {{key?: string, to?: string, from?: string, creates?: boolean, repeated?: boolean}}
 *   Command
 */

/** @typedef {{sent: number, end: number, node: string, text: string, outcome: string}} Operation */
/**
 * The JSON of markOperation in player_findings.go.
 * @typedef {{sent: number, end: number, node: string, client: string, text: string,
 *   ending: number, blame: '' | 'wrong' | 'conflicting'}} MarkOperation
 */
/** @typedef {{at: number, message: Message}} MessageEvent */

/**
 * The JSON of playerData in player.go.
 * @typedef {object} PlayerData
 * @property {string[]} strings
 * @property {string[]} chunks
 * @property {Record<string, string>} bodies
 * @property {Record<string, Command | undefined>} commands by "index,term,variant"
 * @property {Phase[]} phases
 * @property {{name: string, from: number, to: number}[]} scenarios
 * @property {{link: [number, number], from: number, to: number}[]} cuts those of the scenarios
 * @property {Mark[]} marks
 * @property {number} opening the index of the mark at which the player opens, or -1
 * @property {boolean} lesson
 * @property {boolean} hasKeys whether the value of each operation is a pair [key, value]
 * @property {number} from
 * @property {number} to
 */

/**
 * The parts of chartData in page.go that the player shares with the charts.
 * @typedef {object} ChartData
 * @property {string[]} nodes
 * @property {{at: number[] | null, took: number[], node: number[], end: number[],
 *   text: string[]}} points
 * @property {{messages: [number, number, string, string, string, number, string, number,
 *   string][]}[] | null} windows
 * @property {{eras: {from: number, roles: string[][], voters: number[]}[] | null} | null} members
 */

/** @typedef {ReturnType<typeof readRecording>} Recording */

const FATES = ['received', 'dropped', 'lost'];
const OUTCOMES = ['ok', 'refused', 'failed', 'unknown'];
const SERVICES = ['lin-kv', 'seq-kv', 'lww-kv', 'lin-tso'];

/** Reads the integers of one chunk. */
class ChunkReader {
  /** @param {string} base64 */
  constructor(base64) {
    this.bytes = atob(base64);
    this.offset = 0;
  }

  unsigned() {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.bytes.charCodeAt(this.offset++);
      value += (byte & 127) * scale;
      if (!(byte & 128)) return value;
    }
  }

  signed() {
    const negative = this.bytes.charCodeAt(this.offset) & 1;
    const half = Math.floor(this.unsigned() / 2);
    return negative ? -half - 1 : half;
  }
}

/**
 * @param {ChunkReader} reader
 * @param {string[]} strings
 * @returns {Fields}
 */
function readFields(reader, strings) {
  /** @type {Record<string, unknown>} */
  const fields = {};
  for (let key = reader.unsigned(); key !== 0; key = reader.unsigned()) {
    const name = strings[key >> 2];
    const type = key & 3;
    if (type === 0) fields[name] = reader.signed();
    else if (type === 1) fields[name] = reader.unsigned() === 1;
    else if (type === 2) fields[name] = strings[reader.unsigned()];
    else {
      fields[name] = Array.from({ length: reader.unsigned() }, () => (
        { term: reader.signed(), variant: reader.unsigned(), count: reader.unsigned() }));
    }
  }
  return fields;
}

/**
 * Returns all messages, status replies included, in the order of sending.
 * @param {PlayerData} data
 */
function readMessages({ chunks, strings }) {
  /** @type {Message[]} */
  const messages = [];
  for (const chunk of chunks) {
    const reader = new ChunkReader(chunk);
    let id = 0;
    let micros = 0;
    while (reader.offset < reader.bytes.length) {
      id += reader.signed();
      micros += reader.signed();
      messages.push({
        id,
        sent: micros / 1000,
        end: (micros + reader.unsigned()) / 1000,
        fate: FATES[reader.unsigned()],
        from: strings[reader.unsigned()],
        to: strings[reader.unsigned()],
        type: strings[reader.unsigned()],
        fields: readFields(reader, strings),
      });
    }
  }
  return messages.sort((a, b) => a.sent - b.sent || a.id - b.id);
}

/**
 * Returns how many items of a list, which is sorted by time, are at or before a time.
 * @param {{at: number}[]} items
 * @param {number} time
 */
export function countUntil(items, time) {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (items[middle].at <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Returns the last item of a sorted list that is at or before a time.
 * @template {{at: number}} T
 * @param {T[]} items
 * @param {number} time
 * @returns {T | undefined}
 */
export function latest(items, time) {
  return items[countUntil(items, time) - 1];
}

/**
 * Returns the items that overlap an interval.
 * @template {{sent: number, end: number}} T
 * @param {T[]} items in the order of sending
 * @param {number} from
 * @param {number} to
 */
export function during(items, from, to) {
  const found = [];
  for (const item of items) {
    if (item.sent > to) break;
    if (item.end >= from) found.push(item);
  }
  return found;
}

/**
 * Identifies an operation, whether it comes from the charts or from a mark.
 * @param {{sent: number, node: string, text: string}} operation
 */
export const operationKey = ({ sent, node, text }) => `${sent} ${node} ${text}`;

/**
 * Returns the operations of the charts and of the findings, in the order of their invocation.
 * @param {PlayerData} data
 * @param {ChartData} charts
 * @returns {Operation[]}
 */
function readOperations({ marks }, { nodes, points }) {
  const sampled = (points.at ?? []).map((sent, i) => ({
    sent,
    end: sent + points.took[i],
    node: nodes[points.node[i]],
    text: points.text[i],
    outcome: OUTCOMES[points.end[i]],
  }));
  const cited = marks.flatMap((mark) => mark.operations ?? [])
    .map((operation) => ({ ...operation, outcome: OUTCOMES[operation.ending] }));
  const byKey = new Map([...sampled, ...cited].map((o) => [operationKey(o), o]));
  return [...byKey.values()].sort((a, b) => a.sent - b.sent);
}

/**
 * @param {PlayerData} data
 * @param {ChartData} charts
 */
export function readRecording(data, charts) {
  const { nodes, windows } = charts;
  const all = readMessages(data);
  const messages = all.filter((message) => message.fields.rpc !== 'status');
  /** @type {MessageEvent[]} */
  const events = [];
  for (const message of messages) {
    events.push({ at: message.sent, message });
    if (message.fate === 'received' && message.end > message.sent) {
      events.push({ at: message.end, message });
    }
  }
  const bodies = new Map((windows ?? []).flatMap((w) => w.messages).map((m) => [m[7], m[6]]));
  for (const [id, body] of Object.entries(data.bodies)) bodies.set(Number(id), body);
  // The wait for the nodes to start is of no interest, unless something happens during it.
  const firstExchange = messages.find(({ from, to }) => nodes.includes(from) && nodes.includes(to));
  const start = Math.min(0, firstExchange?.sent ?? 0, data.marks[0]?.at ?? 0);
  return {
    ...data,
    from: Math.max(data.from, start),
    nodes,
    /** Each has the possible roles of each node in the membership, and numbers of voters. */
    eras: (charts.members?.eras ?? []).map((era) => ({ ...era, at: era.from })),
    leaderships: data.marks.filter(({ kind }) => kind === 'leader')
      .map(({ at, to = 0, nodes: [id] = [], term = 0 }) => ({ from: at, to, id, term })),
    all,
    messages,
    bodies,
    byId: new Map(messages.map((message) => [message.id, message])),
    events: events.sort((a, b) => a.at - b.at),
    operations: readOperations(data, charts),
    services: SERVICES.filter((id) => !nodes.includes(id) && messages.some(({ to }) => to === id)),
    // The recording of a long run may lack its start.
    hasStart: all.some((message) => message.type === 'init'),
    // If a log starts at index 0, a commit index may be an index or a length.
    hasValues: Object.values(data.commands).some((command) => command?.key)
      && !all.some(({ fields }) => (fields.prevLogIndex ?? 0) < 0),
    isRaft: all.some((message) => message.fields.rpc),
  };
}
