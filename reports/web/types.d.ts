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
  epoch: string;
  epochSign: string;
  /** The number of records that a bounded recording has discarded. */
  forgotten: number;
  story: { event: number; text: string }[];
  /** For each violation: its causes in order, then the violation itself. */
  chains: number[][];
  figure: string;
  /** See `src/player/events.rs`. */
  events: {
    strings: string[];
    parts: number[][];
    waits: number[];
    contents: number[][];
    causes: number[][];
    messages: [number, number, number, number | null][];
    lost: number[];
  };
}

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
}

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
  /** The faults that have not ended; `sides` has the group of each node in a partition, `link` the
   * ends of a cut link. */
  faults: Map<string, { text: string; sides: string[]; link: string[] }>;
}

/** What the arrow keys follow: the story, all events, causes, or the chain of a violation. */
type Mode = "story" | "event" | "causes" | "violation";

/** A position in the player. `index` is the step of the story, or the violation. */
interface Position { run: number; event: number; mode: Mode; index: number }

/** What a view shows: an event, its changes since an earlier one, and the causes to mark. */
interface Frame { event: number; time: number; since: number; links: number[][] }

/** A fault that the reader adds. `at` is in nanoseconds; `ACTIONS` names the values. */
interface Fault { kind: string; at: number; values: string[] }

/** The simulator: WebAssembly, compressed, in Base64. */
declare var ENGINE: string;

type EngineExports = {
  memory: WebAssembly.Memory;
  buffer(length: number): number;
  answer(): number;
};

type EngineRequest =
  | { digest: { scenario: string; system: string } }
  | { futures: { scenario: string | null; title: string; steps: object[]; lang?: string } };

/** The data of both runs as JSON, and the changed scenario with the name of its file. */
interface EngineAnswer { runs: string; scenario: string; file: string; isIdle: boolean }
