// The data that `src/player` writes, and the values that the scripts share.

interface RunData {
  title: string;
  changes: string | null;
  lesson: string;
  command: string;
  /** A scenario file that repeats the run, if the engine can. */
  scenario: string | null;
  digest: string;
  /** The status of each invariant. */
  statuses: string[];
  nodes: string[];
  clients: string[];
  /** The time at which the run ends, in nanoseconds. */
  end: number;
  epoch: string;
  epochSign: string;
  /** The number that the protocol gives to the first entry of a log. */
  firstIndex: number;
  /** The number of records that a bounded recording has discarded. */
  forgotten: number;
  /** For a failure, its rows: each has further lines, and the last one has the contradiction. */
  story: { event: number; until?: number; text: string; notes?: string[] }[];
  /** For each violation: its causes in order, then the violation itself. */
  chains: number[][];
  figure: string;
  /** The engine writes none. */
  questions?: Question[];
  /** See `src/player/events.rs`. */
  events: {
    strings: string[];
    parts: number[][];
    waits: number[];
    contents: number[][];
    causes: number[][];
    messages: [number, number, number, number | null, number][];
    bodies: MessageBody[];
    timers: [number, number, number | null, number, number][];
    lost: number[];
  };
}

interface Question {
  /** The decisive event. */
  event: number;
  ask: string;
  answer: string;
  /** They contain the answer; none if the answer is a whole number. */
  choices: string[];
  because: string | null;
}

/** The log indexes that all nodes show, and the number for which there is room. */
interface LogColumns { indexes: string[]; count: number }

interface Part { kind: string; node: string; values: string[] }

interface Message {
  id: number;
  from: string;
  to: string;
  label: string;
  kind: string;
  sent: number;
  /** The event of its delivery or loss; infinite if the run ends before. */
  end: number;
  isLost: boolean;
  body: MessageBody;
}

interface MessageBody { fields: string | null; epoch: number; routine: boolean }

/** A field of a message: a name, then items in brackets. Either can be missing. */
interface Value { name: string; bracket: string; items: { key?: Value; value: Value }[] }

/** One setting of a timer. `set` and `end` are events; `due` and `duration` are nanoseconds. */
interface Timer {
  node: string;
  name: string;
  label: string;
  canFire: boolean;
  set: number;
  end: number;
  due: number;
  duration: number;
}

/** An empty list stands for all nodes. */
interface Cut { from: string[]; to: string[]; isMutual: boolean }

/** A rectangle around a center. */
interface Box { x: number; y: number; width: number; height: number }

/** A message in the network, its direction in degrees, and the number of those that it covers. */
interface Dot { message: Message; x: number; y: number; turn: number; others: number }

interface Choice { text: string; value: string }

interface NodeState {
  process: "absent" | "up" | "down";
  role: string;
  roleClass: string;
  epoch: number;
  /** By name and by log index: the text, and for a box its hue and tone. */
  rows: Map<string, string[]>;
  cells: Map<string, string[]>;
}

interface State {
  nodes: Record<string, NodeState>;
  /** The faults that have not ended; `sides` has the group of each node in a partition, `node` is
   * the one that a fault of a node affects. */
  faults: Map<string, { text: string; sides: string[]; node?: string; cut?: Cut }>;
}

/** What the arrow keys follow: the story, all events, causes, or the chain of a violation. A
 * position in the mode `time` can be between events. */
type Mode = "story" | "event" | "time" | "causes" | "violation";

/** A position in the player. `index` is the step of the story, the violation, or the time. */
interface Position { run: number; event: number; mode: Mode; index: number }

/** What a view shows: an event, its changes since an earlier one, and the causes to mark. */
interface Frame { event: number; time: number; since: number; links: number[][] }

/** A change that the reader adds. `at` is in nanoseconds; `ACTIONS` names the values. */
interface Fault { kind: string; at: number; values: string[] }

/** All that the reader has changed in a run of the page. */
interface Changes {
  /** In the order of time. */
  faults: Fault[];
  /** The run of the page to which they apply. */
  base: number;
  /** True if the steps of the scenario end at the first change. */
  skipsLaterSteps: boolean;
  /** The time past which the run goes on, in nanoseconds; 0 if it ends as usual. */
  past: number;
}

/** The simulator: WebAssembly, compressed, in Base64. */
declare var ENGINE: string;

type UnpackerExports = {
  memory: WebAssembly.Memory;
  address(): number;
  length(): number;
};

type EngineExports = {
  memory: WebAssembly.Memory;
  buffer(length: number): number;
  answer(): number;
};

type EngineRequest =
  | { digest: { scenario: string | null; system?: string } }
  | { operations: { scenario: string | null } }
  | { futures: FuturesRequest };

interface FuturesRequest {
  scenario: string | null;
  title: string;
  steps: object[];
  lang?: string;
  lanes: string[];
  skipsLaterSteps: boolean;
}

/** As in a scenario file. */
type Operation = Record<string, string | Record<string, string | number>>;

/** A scripted timer that runs by itself, with its duration in nanoseconds. */
interface Shortened { timer: string; min: number; max: number }

/** To `futures`: the data of both runs as JSON, and the changed scenario with the name of its file. */
interface EngineAnswer {
  runs: string;
  scenario: string;
  file: string;
  isIdle: boolean;
  difference: string;
  shortened: Shortened[];
  /** The answer to `digest`. */
  digest: string;
  /** The answer to `operations`. */
  operations: Operation[];
}
