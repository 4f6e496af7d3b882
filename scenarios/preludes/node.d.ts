// The parts of Node.js that the prelude uses.

interface Bytes {
  includes(text: string): boolean;
  indexOf(text: string): number;
  subarray(start: number, end?: number): Bytes;
}
declare const Buffer: {
  alloc(size: number): Bytes;
  concat(parts: Bytes[]): Bytes;
  from(bytes: number[]): Bytes;
};
interface Output {
  _handle?: { setBlocking(isBlocking: boolean): void };
}
declare const process: {
  env: Record<string, string | undefined>;
  stdout: Output;
  stderr: Output;
  getActiveResourcesInfo(): string[];
  exit(code: number): never;
  on(event: "beforeExit", listener: () => void): void;
};
declare module "node:async_hooks" {
  const AsyncResource: { bind(callback: () => void): () => void };
}
declare module "node:crypto" {
  const webcrypto: object;
}
declare module "node:fs" {
  function fstatSync(file: number): { ino: number };
  function writeSync(file: number, text: string): number;
  function readSync(file: number, buffer: Bytes): number;
}
declare module "node:module" {
  function syncBuiltinESMExports(): void;
}
declare module "node:stream" {
  class Readable {
    constructor(options: { read(): void });
    push(text?: string): void;
  }
}
declare module "node:timers" {
  function setInterval(callback: () => void, ms: number): { unref(): void };
  function setImmediate(callback: () => void): void;
}
declare module "node:timers/promises" {
  const scheduler: { wait(ms: number, options?: { signal?: AbortSignal }): Promise<unknown> };
}
declare module "node:util" {
  const promisify: { custom: symbol };
}
declare module "node:worker_threads" {
  const isMainThread: boolean;
}
