/** V8's profiles of time and of memory as one kind of tree: functions with what each of them costs. */
import type { HeapProfiler, Profiler, Runtime } from "node:inspector";

export interface CallTree {
  readonly name: string;
  /** File and line; empty for V8's own work. */
  readonly place: string;
  /** Microseconds or bytes, without those of `children`. */
  self: number;
  readonly children: CallTree[];
}

/** The file and line of a function in the sources. */
export type PlaceOf = (frame: Runtime.CallFrame) => string;

/** In microseconds, without the time in which nothing ran, or only the profiler. */
export function timeTree({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile, placeOf: PlaceOf): CallTree {
  const costs = new Map<number, number>();
  for (const [at, id] of samples.entries()) costs.set(id, (costs.get(id) ?? 0) + (timeDeltas[at] ?? 0));
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const build = (node: Profiler.ProfileNode): CallTree => {
    const children = (node.children ?? []).flatMap((id) => byId.get(id) ?? []);
    const running = children.filter(({ callFrame }) => isWork(callFrame));
    return merged(node.callFrame, costs.get(node.id) ?? 0, running.map(build), placeOf);
  };
  const [root] = nodes;
  if (root === undefined) throw new RangeError("the profile is empty");
  return build(root);
}

/** In bytes that were allocated, garbage included. */
export function memoryTree({ head }: HeapProfiler.SamplingHeapProfile, placeOf: PlaceOf): CallTree {
  const build = ({ callFrame, selfSize, children }: HeapProfiler.SamplingHeapProfileNode): CallTree =>
    merged(callFrame, selfSize, children.map(build), placeOf);
  return build(head);
}

export function totalOf({ self, children }: CallTree): number {
  return children.reduce((sum, child) => sum + totalOf(child), self);
}

export interface FunctionCost {
  readonly name: string;
  readonly place: string;
  readonly self: number;
  /** With all that it called; once where it calls itself. */
  readonly total: number;
}

/** Each function once, wherever it was called, the most expensive by itself first. */
export function functionCosts(root: CallTree): FunctionCost[] {
  const costs = new Map<string, { name: string; place: string; self: number; total: number }>();
  const visit = (tree: CallTree, callers: ReadonlySet<string>): number => {
    const key = keyOf(tree);
    const within = new Set(callers).add(key);
    const total = tree.children.reduce((sum, child) => sum + visit(child, within), tree.self);
    const cost = costs.get(key) ?? { name: tree.name, place: tree.place, self: 0, total: 0 };
    cost.self += tree.self;
    if (!callers.has(key)) cost.total += total;
    costs.set(key, cost);
    return total;
  };
  visit(root, new Set());
  return [...costs.values()].sort((a, b) => b.self - a.self);
}

/** The cost of the program with its packages, of Node's modules, of garbage and of other native code; the highest first. */
export function ownerCosts(root: CallTree): [owner: string, cost: number][] {
  const costs = new Map<string, number>();
  const visit = (tree: CallTree, caller: string): void => {
    const owner = ownerOf(tree) ?? caller;
    if (tree.self > 0) costs.set(owner, (costs.get(owner) ?? 0) + tree.self);
    for (const child of tree.children) visit(child, owner);
  };
  visit(root, "native code");
  return [...costs].sort(([, one], [, other]) => other - one);
}

/** `undefined` for a built-in function, which works for its caller. */
function ownerOf({ name, place }: CallTree): string | undefined {
  if (place === "") return name === "(garbage collector)" ? "garbage collection" : undefined;
  return place.startsWith("node:") ? "Node's modules" : "the program";
}

function isWork({ functionName, url }: Runtime.CallFrame): boolean {
  return functionName !== "(idle)" && url !== "node:inspector";
}

function keyOf({ name, place }: CallTree): string {
  return `${name} ${place}`;
}

/** V8 lists a function several times below one caller, once for each place that calls it. */
function merged(frame: Runtime.CallFrame, self: number, children: CallTree[], placeOf: PlaceOf): CallTree {
  const own = new Map<string, CallTree>();
  for (const child of children) {
    const same = own.get(keyOf(child));
    if (same === undefined) own.set(keyOf(child), child);
    else join(same, child);
  }
  return { name: frame.functionName || "(anonymous)", place: placeOf(frame), self, children: [...own.values()] };
}

function join(into: CallTree, tree: CallTree): void {
  into.self += tree.self;
  for (const child of tree.children) {
    const same = into.children.find((each) => keyOf(each) === keyOf(child));
    if (same === undefined) into.children.push(child);
    else join(same, child);
  }
}
