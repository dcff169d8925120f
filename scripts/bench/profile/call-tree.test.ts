import type { Profiler, Runtime } from "node:inspector";
import { describe, expect, it } from "vitest";
import { type CallTree, functionCosts, memoryTree, ownerCosts, timeTree, totalOf } from "./call-tree.ts";

const frame = (functionName: string): Runtime.CallFrame => ({
  functionName,
  scriptId: "1",
  url: "",
  lineNumber: 0,
  columnNumber: 0,
});
const placeOf = () => "a.ts:1";

/** The root calls `serve` from two places, and `serve` calls `parse`, which calls itself. */
const profile: Profiler.Profile = {
  startTime: 0,
  endTime: 100,
  nodes: [
    { id: 1, callFrame: frame("(root)"), children: [2, 3, 6, 7] },
    { id: 2, callFrame: frame("serve"), children: [4] },
    { id: 3, callFrame: frame("serve") },
    { id: 4, callFrame: frame("parse"), children: [5] },
    { id: 5, callFrame: frame("parse") },
    { id: 6, callFrame: frame("(idle)") },
    { id: 7, callFrame: { ...frame("post"), url: "node:inspector" } },
  ],
  samples: [2, 3, 4, 5, 6, 7],
  timeDeltas: [10, 20, 5, 5, 45, 15],
};

describe("a profile of time", () => {
  it("joins a function's calls below one caller, and leaves out idle time and the profiler's own", () => {
    const tree = timeTree(profile, placeOf);
    expect(totalOf(tree)).toBe(40);
    expect(tree.children).toMatchObject([{ name: "serve", self: 30, children: [{ name: "parse", self: 5 }] }]);
  });

  it("counts a function that calls itself once", () => {
    expect(functionCosts(timeTree(profile, placeOf))).toEqual([
      { name: "serve", place: "a.ts:1", self: 30, total: 40 },
      { name: "parse", place: "a.ts:1", self: 10, total: 10 },
      { name: "(root)", place: "a.ts:1", self: 0, total: 40 },
    ]);
  });
});

it("charges a built-in function to its caller, and a callback to the program", () => {
  const call = (name: string, place: string, self: number, ...children: CallTree[]) => ({
    name,
    place,
    self,
    children,
  });
  const send = call("send", "node:net:9", 4, call("writev", "", 8));
  const serve = call("serve", "src/serve.ts:1", 16, call("padStart", "", 32), send);
  const ofV8 = [call("(garbage collector)", "", 64), call("(program)", "", 1)];
  expect(ownerCosts(call("(root)", "", 0, call("emit", "node:events:1", 2, serve), ...ofV8))).toEqual([
    ["garbage collection", 64],
    ["the program", 16 + 32],
    ["Node's modules", 2 + 4 + 8],
    ["native code", 1],
  ]);
});

it("a profile of memory counts bytes", () => {
  const leaf = { callFrame: frame("parse"), selfSize: 64, id: 2, children: [] };
  const head = { callFrame: frame("(root)"), selfSize: 0, id: 1, children: [leaf] };
  expect(totalOf(memoryTree({ head }, placeOf))).toBe(64);
});
