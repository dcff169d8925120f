import { afterEach, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { logRunsPath } from "#protocol/log-runs.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { RolloutFleet, web } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import type { HistoryEntry } from "../contract/history/revision-history.ts";
import type { RolloutState } from "../contract/rollout-state.ts";

let fleet: RolloutFleet;
afterEach(() => fleet.small.stop());

function rollout(words: string) {
  const connect = async () => connectionTo(fleet.small.test.api.asTransport(administrator));
  return brambleCommand(`rollout ${words} ${fleet.resource.plural}/web`, { actions: { connect } });
}

async function readHistory(): Promise<readonly HistoryEntry[]> {
  await fleet.small.pass(2_000);
  return JSON.parse((await rollout("history -o json")).out).revisions;
}

async function change(query: Record<string, string>, container: object): Promise<void> {
  const patch = { spec: { template: { spec: { containers: [{ name: "main", ...container }] } } } };
  await fleet.small.client.withQuery(query).mergePatch(fleet.resource, web, patch);
  await fleet.small.pass(2_000);
}

it.each(["DaemonSet", "Deployment", "StatefulSet"] as const)("explains the revisions of a plain %s", async (kind) => {
  fleet = await RolloutFleet.start(kind);
  await fleet.create({});
  await change({ fieldManager: "kubectl-set" }, { image: "v2" });
  await fleet.runs(Array(4).fill("v2"));
  await change({ fieldManager: "helm" }, { image: "crashes", env: [{ name: "TOKEN", value: "hunter2" }] });
  const failing = await readHistory();
  expect(failing.slice(1)).toMatchObject([
    { revision: 2, author: "kubectl-set", changes: ["image v1 -> v2"], fate: "running" },
    {
      revision: 3,
      author: "helm",
      changes: ["image v2 -> crashes", "variable TOKEN added"],
      fate: "failed",
      failure: "the container main crashed with exit code 3",
    },
  ]);
  expect((await rollout("status --watch=false")).out).toContain("the container main crashed with exit code 3");
  const { out } = await rollout("history");
  expect(out).toMatch(
    /\nREVISION +CHANGE-CAUSE +TIME +AUTHOR +FATE +CHANGES\n1 +<none> +\d{4}-.* replaced +image v1\n/,
  );
  expect(out).toContain("Revision 3 failed: the container main crashed with exit code 3");
  expect(out).not.toContain("hunter2");
  expect((await rollout("history --revision 2")).out).toMatch(
    /Changes since 1: +image v1 -> v2\nTemplate:.*image: v2/s,
  );
  expect(await rollout("history --revision 9")).toMatchObject({ code: 1, err: expect.stringContaining("1, 2, 3") });

  await rollout("undo");
  // As in Kubernetes, a StatefulSet waits for its failed pod until a user deletes that.
  for (const { metadata, spec } of await fleet.pods())
    if (kind === "StatefulSet" && spec.containers[0]?.image === "crashes")
      await fleet.small.test.send("DELETE", `/api/v1/namespaces/default/pods/${metadata.name}`);
  await fleet.runs(Array(4).fill("v2"));
  const [first, undone, restored] = await readHistory();
  expect(first?.time).toBe(failing[0]?.time);
  expect(undone).toMatchObject({ revision: 3, comparedWith: 2, changes: failing[2]?.changes, fate: "undone" });
  expect(restored).toMatchObject({ revision: 4, author: expect.any(String), fate: "running" });
  expect(restored?.changes).toEqual(["image crashes -> v2", "variable TOKEN removed"]);
  expect(Date.parse(restored?.time ?? "")).toBeGreaterThan(Date.parse(undone?.time ?? ""));
  for (const plural of [fleet.resource.plural, "replicasets", "controllerrevisions"])
    expect(JSON.stringify((await fleet.small.test.get(`/apis/apps/v1/${plural}`)).body)).not.toContain("bramble.io/");
});

it.each(["DaemonSet", "Deployment", "StatefulSet"] as const)("follows a %s that returns twice", async (kind) => {
  fleet = await RolloutFleet.start(kind);
  await fleet.create({});
  await change({}, { image: "v2" });
  await rollout("undo");
  await fleet.small.pass(2_000);
  await change({}, { image: "v1", env: [{ name: "COLOUR", value: "red" }] });
  await rollout("undo");
  expect(await readHistory()).toMatchObject([
    { revision: 2, comparedWith: 1, changes: ["image v1 -> v2"], fate: "undone" },
    { revision: 4, comparedWith: 3, changes: ["variable COLOUR added"] },
    { revision: 5, comparedWith: 4, changes: ["variable COLOUR removed"] },
  ]);
});

it("does not compare a revision with an older one if its predecessor is deleted", async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  await fleet.create({});
  await change({}, { image: "v2" });
  await change({}, { image: "v3" });
  await fleet.runs(Array(4).fill("v3"));
  const { items } = await fleet.small.client.list(controllerRevisionResource);
  for (const { metadata, revision } of items)
    if (revision === 2) await fleet.small.client.delete(controllerRevisionResource, metadata);
  expect((await readHistory()).map(({ changes }) => changes)).toEqual([["image v1"], ["image v3"]]);
});

it.each(["DaemonSet", "Deployment"] as const)("keeps the authors and fates of a staged %s", async (kind) => {
  fleet = await RolloutFleet.start(kind);
  await fleet.create({ "bramble.io/auto-rollback": "true" });
  await change({ changedBy: "commit 0123456789" }, { image: "unready" });
  await change({}, { image: "crashes" });
  await fleet.is("Undone");
  await fleet.patch({ metadata: { annotations: { "bramble.io/changed-by": "mallory" } } });
  expect(await readHistory()).toMatchObject([
    { revision: 2, author: `commit 0123456789 via ${administrator.user}`, fate: "abandoned" },
    { revision: 3, author: administrator.user, fate: "undone", failure: expect.stringContaining("exit code 3") },
    { revision: 4, fate: "running" },
  ]);
  expect(JSON.stringify(await fleet.small.client.get(fleet.resource, web))).not.toContain("mallory");
  expect((await rollout("undo --to-revision 3")).err).toContain("Warning: this revision has failed before");
});

it("shows the saved last lines of a failed revision while its board does not answer", async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  await fleet.create({ "bramble.io/auto-rollback": "true" });
  await fleet.setImage("crashes");
  await fleet.is("Undone");
  const api = fleet.small.test.api.asTransport(administrator);
  const request: ApiTransport["request"] = async (asked, signal) => {
    if (asked.path === logRunsPath("default"))
      return { status: 200, body: { runs: [], missing: ["b1"], isCut: false } };
    const reply = await api.request(asked, signal);
    if (!asked.path.includes("/rolloutstates/")) return reply;
    // The boards of this fleet have no logs that the leader could save.
    const state = reply.body as RolloutState;
    const failures = state.status?.failures?.map((failure) => ({ ...failure, log: "starting\nno such table" }));
    return { ...reply, body: { ...state, status: { ...state.status, failures } } };
  };
  const connect = async () => connectionTo({ watch: (...asked) => api.watch(...asked), request });
  const logs = (options: string) => brambleCommand(`rollout logs daemonset/web ${options}`, { actions: { connect } });
  expect(await logs("")).toEqual({
    code: 0,
    out: "starting\nno such table\n",
    err: expect.stringMatching(/logs on b1 are missing.*only its last lines/s),
  });
  for (const options of ["--search table", "-c other", "--revision 1"])
    expect(await logs(options)).toMatchObject({ code: 1, out: "" });
});

it("keeps the failure of a revision that was stopped and then replaced", async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  await fleet.setPolicy({ autoRollback: false });
  await fleet.create({ "bramble.io/rollout-policy": "careful" });
  await fleet.setImage("crashes");
  await fleet.is("Stopped");
  await fleet.setImage("v2");
  await fleet.runs(Array(4).fill("v2"));
  expect((await rollout("history")).out).toMatch(
    /\n2 .* failed .*\nRevision 2 failed on b\d: the container main crashed/s,
  );
});

it.each([
  ["auto-rollback", "crashed 3 times, last with exit code 3, after a change of secret/db: password"],
  ["restart-on-change", "crashed with exit code 3, after a change of secret/db: password"],
])("names the changed key, and never its value, when a pod with %s crashes", async (annotation, cause) => {
  fleet = await RolloutFleet.start("DaemonSet");
  const secrets = "/api/v1/namespaces/default/secrets";
  const { test, boards } = fleet.small;
  await test.send("POST", secrets, { metadata: { name: "db" }, stringData: { password: "first", user: "app" } });
  const containers = [{ name: "main", image: "v1", envFrom: [{ secretRef: { name: "db" } }] }];
  const template = { metadata: { labels: { app: "web" } }, spec: { containers } };
  await fleet.create({ "bramble.io/restart-on-change": "true", [`bramble.io/${annotation}`]: "true" }, "v1", {
    template,
  });
  await fleet.small.pass(3_000);
  for (const board of boards.values()) {
    const { statusOf } = board;
    board.statusOf = (object) => {
      const secret = podSchema.parse(object).spec.containers[0]?.envFrom?.[0]?.secretRef?.name;
      const isBad = JSON.stringify(board.slice.get(`Secret default/${secret}`))?.includes(btoa("hunter2"));
      const crashing = { ...object, spec: { containers: [{ name: "main", image: "crashes" }] } };
      return statusOf?.(isBad ? crashing : object);
    };
  }
  await test.send("PATCH", `${secrets}/db`, { stringData: { password: "hunter2" } }, "application/merge-patch+json");
  await fleet.small.pass(6_000);
  const { out, err } = await rollout("status --watch=false");
  expect(`${out}${err}`).toContain(cause);
  const history = await readHistory();
  expect(JSON.stringify(history)).not.toMatch(new RegExp(`hunter2|${btoa("hunter2")}`));
  if (annotation === "auto-rollback")
    expect(history[0]).toMatchObject({ revision: 2, changes: ["values secret/db: password"], fate: "undone" });
});
