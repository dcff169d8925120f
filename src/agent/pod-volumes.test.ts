import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { ImageRequest } from "#capabilities/images/board/ports.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject, type TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import type { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { FetchError } from "./ports/images.ts";

describe("a board's agent", () => {
  let bench: AgentBench;
  let clock: VirtualClock;
  let board: TestBoard;

  beforeEach(async () => {
    bench = await agentBench();
    ({ clock, board } = bench);
  });
  afterEach(() => board.remove());

  it("no longer calls a download failed once new bytes arrive", async () => {
    const attempts: ImageRequest[] = [];
    const fetchImage = (request: ImageRequest, signal: AbortSignal) =>
      new Promise<never>((_, reject) => {
        signal.addEventListener("abort", () => reject(signal.reason));
        if (attempts.push(request) === 1) reject(new FetchError("final", "the connection was lost"));
      });
    board.voter.put(nodeObject, podObject("pull", { containers: [{ name: "main", image: "large:1" }] }));
    board.options = { fetchImage };
    await board.startAgent();
    board.voter.connect();
    const reason = () => Object(board.voter.status("pull")?.["containerStatuses"])[0]?.state.waiting?.reason;
    await eventually("the pull has failed", () => reason() === "ErrImagePull");
    await passTime(clock, 10_000);
    await eventually("it is tried again", () => attempts.length === 2);
    for (const bytes of [500, 600]) attempts[1]?.onProgress({ bytes, totalBytes: 1_000, source: "registry.example" });
    await bench.advanceUntil("it is a download again", () => reason() === "ContainerCreating");
  });

  it("finds a ConfigMap that the voter renames while the pod's volumes are prepared", async () => {
    const buildObjects = (name: string) => [
      podObject("web", {
        volumes: [
          { name: "first", emptyDir: { medium: "Memory" } },
          { name: "second", configMap: { name } },
        ],
      }),
      { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace: "default" }, data: { colour: "green" } },
    ];
    vi.spyOn(board.mounts, "mountMemory").mockImplementationOnce(async () => {
      const { writes } = board.store;
      board.voter.put(...buildObjects("shared.kept"));
      board.voter.remove("ConfigMap default/shared");
      await eventually("the board has both changes", () => board.store.writes >= writes + 2);
    });
    board.voter.put(nodeObject, ...buildObjects("shared"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    expect(board.voter.eventReasons).not.toContain("FailedMount");
  });

  it("says what a container waits for, and goes on when the slice brings it", async () => {
    const env = [{ name: "COLOUR", valueFrom: { configMapKeyRef: { name: "settings", key: "colour" } } }];
    board.voter.put(
      nodeObject,
      podObject("web", { containers: [{ name: "main", image: "busybox:test", env }] }),
      podObject("never", { containers: [{ name: "main", image: "absent:1", imagePullPolicy: "Never" }] }),
      podObject("pull", { containers: [{ name: "main", image: "absent:2", imagePullPolicy: "IfNotPresent" }] }),
    );
    await board.startAgent();
    board.voter.connect();
    const reason = (name: string) => {
      const [main] = Object(board.voter.status(name)?.["containerStatuses"]);
      return main?.state.waiting;
    };
    await eventually("web waits", () => reason("web")?.reason === "CreateContainerConfigError");
    expect(reason("web").message).toBe('configmap "settings" not found');
    await eventually("never waits", () => reason("never")?.reason === "ErrImageNeverPull");
    await eventually("pull waits", () => reason("pull")?.reason === "ErrImagePull");
    await passTime(clock, 10_000);
    await eventually("pull has failed twice", () => reason("pull")?.reason === "ImagePullBackOff");
    expect(reason("pull").message).toBe(
      'Failed to pull image "absent:2": manifest for absent:2 not found ' +
        "(the registry has no such image, tag or digest); next attempt within 20s",
    );
    await eventually("the back-off is an event", () => board.voter.eventReasons.includes("BackOff"));
    board.voter.put({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "settings", namespace: "default" },
      data: { colour: "green" },
    });
    await bench.settled("web", "Running");
  });
});
