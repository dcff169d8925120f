import { describe, expect, it } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import { defaultUpkeep, parseEvictionThresholds } from "#api/rules/node-pressure/upkeep-settings.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { evictionMessage, evictionOrder, type PodUse } from "./rank-pods.ts";
import { checkThresholds } from "./shortages.ts";

const mebibyte = 1024 ** 2;

function use(name: string, usedMebibytes: number, request: string | undefined, spec = {}, metadata = {}): PodUse {
  const resources = request === undefined ? {} : { requests: { memory: request, "ephemeral-storage": request } };
  const containers = [{ name: "main", image: "busybox:test", resources }];
  const pod = podSchema.parse(podObject(name, { containers, ...spec }, metadata));
  return { pod, containers: [{ name: "main", amount: usedMebibytes * mebibyte }], volumes: 0 };
}

const namesOf = (uses: readonly PodUse[]) => uses.map(({ pod }) => pod.metadata.name);

describe("pods that a board evicts", () => {
  it("are those above their requests first, then those of low priority, then the greediest", () => {
    const uses = [
      use("within its request", 90, "100Mi"),
      use("important", 300, undefined, { priority: 1000 }),
      use("a little above", 110, "100Mi"),
      use("far above", 200, "50Mi"),
      use("requests nothing", 120, undefined),
    ];
    expect(namesOf(evictionOrder(uses, { resource: "memory", threshold: 50 * mebibyte, available: 0 }))).toEqual([
      "far above",
      "requests nothing",
      "a little above",
      "important",
      "within its request",
    ]);
  });

  it("are never critical or static ones, nor those that would give nothing back", () => {
    const uses = [
      use("critical", 300, undefined, { priority: 2_000_001_000 }),
      use("static", 300, undefined, {}, { annotations: { "kubernetes.io/config.source": "file" } }),
      use("ends already", 300, undefined, {}, { deletionTimestamp: "2026-01-01T00:00:00Z" }),
      use("uses nothing", 0, undefined),
      use("has written only its log", 10, undefined),
    ];
    const shortage = { resource: "ephemeral-storage", threshold: 800 * mebibyte, available: 780 * mebibyte } as const;
    expect(evictionOrder(uses, shortage)).toEqual([]);
  });

  it("are none if a disk is full of other data, so that the board keeps what it can run", () => {
    const uses = [use("photos", 110, undefined), use("notes", 90, undefined)];
    const names = (availableMebibytes: number) =>
      namesOf(
        evictionOrder(uses, {
          resource: "ephemeral-storage",
          threshold: 800 * mebibyte,
          available: availableMebibytes * mebibyte,
        }),
      );
    expect(names(300)).toEqual([]);
    expect(names(500)).toEqual(["photos", "notes"]);
  });

  it("say what was short, and by how much they exceeded their requests", () => {
    const [shortage] = checkThresholds(
      { memory: { total: 512 * mebibyte, free: 43.5 * mebibyte }, data: undefined, images: undefined },
      defaultUpkeep.evictionHard,
    );
    expect(shortage && evictionMessage(use("web", 300.2, "100Mi"), shortage)).toBe(
      "The node was low on resource: memory. Threshold quantity: 50Mi, available: 43Mi. " +
        "Container main was using 300Mi, request is 100Mi, has larger consumption of memory. ",
    );
  });
});

it("a board is short of nothing that the kernel does not show", () => {
  const none = { total: 0, free: 0 };
  const rooms = { memory: none, processes: none, data: undefined, images: undefined };
  expect(checkThresholds(rooms, defaultUpkeep.evictionHard)).toEqual([]);
});

it("only files on the disk that is short count, if the engine has a disk of its own", () => {
  const files = (imageDevice: number) =>
    checkThresholds(
      {
        data: { device: 1, sizeBytes: 100, freeBytes: 4 },
        images: { device: imageDevice, sizeBytes: 100, freeBytes: 4 },
      },
      defaultUpkeep.evictionHard,
    ).map((shortage) => [shortage.signal, shortage.files]);
  expect(files(1)).toEqual([
    ["nodefs.available", "all"],
    ["imagefs.available", "all"],
  ]);
  expect(files(2)).toEqual([
    ["nodefs.available", "ofVolumes"],
    ["imagefs.available", "ofContainers"],
  ]);
});

it("a board is short of what is below its threshold, memory first", () => {
  const disk = { sizeBytes: 100, freeBytes: 4, inodes: { total: 100, free: 50 } };
  const rooms = {
    memory: { total: 512 * mebibyte, free: 60 * mebibyte },
    processes: { total: 4_000, free: 100 },
    data: disk,
    images: { ...disk, freeBytes: 50, inodes: { total: 100, free: 4 } },
  };
  const signals = (text: string) => checkThresholds(rooms, parseEvictionThresholds(text)).map(({ signal }) => signal);
  expect(signals("memory.available<50Mi")).toEqual(["nodefs.available", "imagefs.inodesFree", "pid.available"]);
  expect(signals("memory.available<20%,nodefs.available<0,pid.available<0")).toEqual([
    "memory.available",
    "imagefs.inodesFree",
  ]);
});
