import { describe, expect, it } from "vitest";
import { makePod } from "#test/support/client/objects.ts";
import { findExceededDiskLimit, partsWithDiskLimits } from "./disk-limits.ts";

const container = (name: string, limit?: string) => ({
  name,
  image: "i",
  ...(limit !== undefined && { resources: { limits: { "ephemeral-storage": limit } } }),
});
const podOf = (containers: object[], emptyDir: object = {}) =>
  makePod("p", { spec: { containers, volumes: [{ name: "cache", emptyDir }] } });
const written = (cache: number, a = 0, b = 0) => ({
  emptyDirs: new Map([["cache", cache]]),
  containers: new Map([
    ["a", a],
    ["b", b],
  ]),
});

describe("a pod's limits for the disk", () => {
  it.each([
    [podOf([container("a")], { sizeLimit: "1Ki" }), written(1024), undefined],
    [
      podOf([container("a")], { sizeLimit: "1Ki" }),
      written(1025),
      'Usage of EmptyDir volume "cache" exceeds the limit "1Ki". ',
    ],
    [podOf([container("a")], { sizeLimit: "1Ki", medium: "Memory" }), written(1025), undefined],
    [podOf([container("a")], { sizeLimit: "0" }), written(1025), undefined],
    [podOf([container("a", "1k")]), written(400, 600), undefined],
    [
      podOf([container("a", "1k")]),
      written(401, 600),
      "Pod ephemeral local storage usage exceeds the total limit of containers 1k. ",
    ],
    [podOf([container("a", "1k"), container("b")]), written(5000, 1000, 5000), undefined],
    [
      podOf([container("a", "1k"), container("b")]),
      written(0, 1001),
      'Container a exceeded its local ephemeral storage limit "1k". ',
    ],
  ])("are kept, or explain its end (%#)", (pod, use, expected) => {
    expect(findExceededDiskLimit(pod, use)).toBe(expected);
  });

  it("are measured only if there are any", () => {
    expect(partsWithDiskLimits(podOf([container("a")]))).toEqual({ emptyDirs: false, containers: false });
    expect(partsWithDiskLimits(podOf([container("a")], { sizeLimit: "1Mi" }))).toEqual({
      emptyDirs: true,
      containers: false,
    });
    expect(partsWithDiskLimits(podOf([container("a", "1Gi")]))).toEqual({ emptyDirs: true, containers: true });
  });
});
