import { expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { makePod } from "#test/support/client/objects.ts";

const copied = { type: "Copied", status: "False", reason: "Copying", lastTransitionTime: "2026-01-01T00:00:00Z" };
const image = {
  apiVersion: "bramble.io/v1",
  kind: "LoadedImage",
  metadata: { name: "shop" },
  spec: {
    image: "docker.io/library/shop:1",
    digest: `sha256:${"a".repeat(64)}`,
    size: 1,
    platforms: [],
    receivedBy: "b1",
  },
  status: { conditions: [{ ...copied, message: "1 of 2:\n\u001bb2 is full" }] },
};

it("lists the message about an image's copies without its control characters", async () => {
  const api: ApiTransport = {
    request: async ({ path }) => ({
      status: 200,
      body: { metadata: { resourceVersion: "1" }, items: path.endsWith("/nodes") ? [] : [image] },
    }),
    async *watch() {},
  };
  const { out, err } = await brambleCommand("image list", { actions: { connect: async () => connectionTo(api) } });
  expect(out + err).toMatch(/^shop:1 .* 1 of 2: b2 is full$/m);
});

it("warns when it removes an image that a pod still runs, or a CronJob or a BoardJob names", async () => {
  const { spec, ...pod } = makePod("till", { spec: { nodeName: "b1" } });
  const running = { ...pod, spec: { ...spec, containers: [{ name: "main", image: "shop:1" }] } };
  const jobTemplate = { spec: { template: { metadata: {}, spec: running.spec } } };
  const report = { metadata: { name: "report", namespace: "default" }, spec: { schedule: "@daily", jobTemplate } };
  const boardJobs = Object.entries({ water: running.spec, other: spec }).map(([name, own]) => ({
    metadata: { name, namespace: "farm" },
    spec: { template: { spec: own } },
  }));
  const lists: Record<string, object[]> = { pods: [running], cronjobs: [report], boardjobs: boardJobs };
  const itemsAt = (path: string) => lists[path.split("/").at(-1) ?? ""] ?? [];
  const api: ApiTransport = {
    request: async ({ path }) => ({
      status: 200,
      body: path.includes("/loadedimages/") ? image : { metadata: { resourceVersion: "1" }, items: itemsAt(path) },
    }),
    async *watch() {},
  };
  const actions = { connect: async () => connectionTo(api) };
  const { out, err } = await brambleCommand("image remove shop:1", { actions });
  expect(err).toContain(
    "Warning: shop:1 is in use. It is used by default/till on 1 board, default/report, farm/water.",
  );
  expect(out).toBe("shop:1 is removed\n");
});
