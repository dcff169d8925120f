/** The values of boards and groups beside revisions, with a real voter, its controllers, and simulated boards. */

import { afterEach, describe, expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource, podSchema } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { secretHolding } from "#capabilities/theft/contract/holding.ts";
import { theftRecord, toExposure } from "#capabilities/theft/contract/theft-record.ts";
import { contentVersion } from "#lib/content-version.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { ProjectFleet, shop } from "#test/support/capabilities/rollouts/leader/projects/project-fleet.ts";
import { imageOf } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { projectResource } from "../../../contract/projects/project.ts";
import { rolloutStateResource } from "../../../contract/rollout-state.ts";
import { buildOwnValuesCondition, sentValuesSchema } from "../../../contract/values/own-values.ts";

let fleet: ProjectFleet;
afterEach(() => fleet.small.stop());

const till = { ...shop, name: "till" };
const crash = {
  containerStatuses: [
    {
      name: "till",
      image: "",
      imageID: "",
      ready: false,
      restartCount: 2,
      state: { waiting: { reason: "CrashLoopBackOff", message: "back-off" } },
      lastState: { terminated: { exitCode: 3 } },
    },
  ],
};

function bramble(line: string) {
  const connect = async () => connectionTo(fleet.small.test.api.asTransport(administrator));
  return brambleCommand(line, { actions: { connect } });
}

/** The value of LIMIT in the stamped copies that the pod names in its board's slice. */
function readLimit({ metadata, spec }: Pod): string {
  const slice = fleet.small.boards.get(spec.nodeName ?? "")?.slice;
  const env = podSchema.safeParse(slice?.get(`Pod default/${metadata.name}`)).data?.spec.containers[0]?.env ?? [];
  const texts = env.map(({ value, valueFrom: { configMapKeyRef, secretKeyRef } = {} }) => {
    const read = (kind: string, name: string | undefined) =>
      Object(slice?.get(`${kind} default/${name}`)?.["data"]).LIMIT;
    const secret = read("Secret", secretKeyRef?.name);
    return value ?? read("ConfigMap", configMapKeyRef?.name) ?? (secret && atob(secret));
  });
  return texts.findLast(Boolean) ?? "-";
}

const listTills = async () =>
  (await fleet.base.pods())
    .filter(({ metadata }) => metadata.name.startsWith("till"))
    .sort((one, other) => `${one.spec.nodeName}`.localeCompare(`${other.spec.nodeName}`));
const listUids = async () => (await listTills()).map(({ metadata }) => metadata.uid);
const runs = (text: string) =>
  fleet.small.until(
    `it runs ${text}`,
    async () => (await listTills()).map((pod) => `${imageOf(pod)}:${readLimit(pod)}`).join(" ") === text,
  );
const readSent = (board: string) =>
  sentValuesSchema.safeParse(fleet.small.boards.get(board)?.slice.get("Secret default/daemonsets:till")).data
    ?.ownValues;
const readAnnotations = async () => (await fleet.small.client.get(daemonSetResource, till)).metadata.annotations ?? {};

describe.each(["Project", "DaemonSet"] as const)("a %s", (kind) => {
  const isProject = kind === "Project";
  const status = async () =>
    (
      await fleet.small.client.find(rolloutStateResource, {
        ...shop,
        name: isProject ? "project.shop" : "daemonset.till",
      })
    )?.status;
  const is = (phase: string) => fleet.small.until(`it is ${phase}`, async () => (await status())?.phase === phase);
  const setImage = (image: string) =>
    isProject
      ? fleet.apply({ db: "v1", till: image })
      : fleet.small.test.send(
          "PATCH",
          "/apis/apps/v1/namespaces/default/daemonsets/till",
          { spec: { template: { spec: { containers: [{ name: "till", image }] } } } },
          "application/strategic-merge-patch+json",
        );
  const asksForApproval = () => fleet.small.until("it asks", async () => (await status())?.approval !== undefined);

  async function approve(): Promise<void> {
    await asksForApproval();
    const patch = { metadata: { annotations: { "bramble.io/rollout-approved": (await status())?.approval } } };
    await (isProject
      ? fleet.small.client.mergePatch(projectResource, shop, patch)
      : fleet.small.client.mergePatch(daemonSetResource, till, patch));
    await fleet.small.until("it is approved", async () => (await status())?.approval === undefined);
  }

  /** A value that is bad only for some boards may pass the first stage. */
  async function approveUnlessUndone(): Promise<void> {
    await fleet.small.until(
      "it has failed or asks",
      async () => (await status())?.approval !== undefined || (await status())?.phase === "Undone",
    );
    if ((await status())?.approval !== undefined) await approve();
  }

  /** b2 and b3 are the group `size=large`. A till crashes with LIMIT=bad. No template names a ConfigMap or Secret. */
  async function start(): Promise<void> {
    fleet = await ProjectFleet.start();
    const { client, boards } = fleet.small;
    for (const board of boards.values()) {
      const { statusOf } = board;
      board.statusOf = (object) => (readLimit(podSchema.parse(object)) === "bad" ? crash : statusOf?.(object));
    }
    for (const name of ["b2", "b3"])
      await client.mergePatch(nodeResource, { name }, { metadata: { labels: { size: "large" } } });
    await fleet.base.setPolicy({
      deadlineSeconds: 20,
      stages: [
        { name: "first", count: 1, waitSeconds: 5 },
        { name: "rest", approval: true, waitSeconds: 5 },
      ],
    });
    const annotations = { "bramble.io/rollout-policy": "careful" };
    const labels = { app: "till" };
    const template = { metadata: { labels }, spec: { containers: [{ name: "till", image: "v1" }] } };
    const metadata = { ...till, annotations: { ...annotations, "bramble.io/restart-on-change": "true" } };
    if (isProject) await fleet.apply({ db: "v1", till: "v1" }, annotations);
    else
      await client.create(
        daemonSetResource,
        daemonSetResource.schema.parse({
          apiVersion: "apps/v1",
          kind: "DaemonSet",
          metadata,
          spec: { selector: { matchLabels: labels }, template },
        }),
      );
    await is("Complete");
  }

  it("sends a board's first value at once, during a rollout, and keeps it when the code fails", async () => {
    await start();
    await setImage("v2");
    await asksForApproval();
    const before = [await listUids(), await status()];
    expect((await bramble("values set daemonset/till LIMIT=1 --board b4")).out).toContain("This applies at once on b4");
    await fleet.small.pass(5_000);
    expect([await listUids(), await status()]).toEqual(before);
    expect([Object.keys(readSent("b4")?.wanted ?? {}), readSent("b3")?.wanted]).toEqual([
      [expect.stringMatching(/till-variables LIMIT$/)],
      {},
    ]);
    const show = async () => (await bramble("values show daemonset/till --board b4 --show-secrets")).out;
    expect(await show()).toMatch(/LIMIT +<not set>.*On b4, the change of LIMIT is on its way to the board/s);

    await setImage("crashes");
    await is("Undone");
    const { objects = {}, wanted = {} } = readSent("b4") ?? {};
    const pod = (await listTills())[3] as Pod;
    const condition = buildOwnValuesCondition({
      seen: objects,
      inForce: Object.keys(wanted),
      behind: {},
      isOnTrial: false,
    });
    await fleet.small.client.mergePatchStatus(podResource, pod.metadata, {
      status: { conditions: [...(pod.status.conditions ?? []), condition] },
    });
    expect(await show()).toMatch(/LIMIT +1 +till-variables-b4 +b4\n$/);
    expect(await readAnnotations()).not.toHaveProperty(["bramble.io/values-differ"]);
  });

  it("tells the boards of a variant which of its earlier values were stolen", async () => {
    await start();
    const { client } = fleet.small;
    await bramble("values set daemonset/till LIMIT=old --secret --board b4");
    const secret = await client.get(secretResource, { ...shop, name: "till-variables-b4" });
    await bramble("values set daemonset/till LIMIT=new --secret --board b4");
    await fleet.small.pass(2_000);
    const holding = secretHolding("default", secret.metadata.name, "its variant");
    const exposure = toExposure(holding, { secret: () => secret, rootCa: undefined, schedules: [] });
    await client.create(secretResource, theftRecord("van", [exposure]));
    await fleet.small.pass(2_000);
    expect([readSent("b4")?.stolen, readSent("b3")?.stolen]).toEqual([
      [{ id: "secret/till-variables LIMIT", digest: contentVersion(btoa("old")) }],
      undefined,
    ]);
  });

  it("counts no failure against a version while its board tries a value", async () => {
    await start();
    let isOnTrial = true;
    const board = fleet.small.boards.get("b1");
    const statusOf = board?.statusOf;
    Object.assign(Object(board), {
      statusOf(object: never) {
        const conditions = [buildOwnValuesCondition({ seen: {}, inForce: [], behind: {}, isOnTrial })];
        return imageOf(podSchema.parse(object)) === "v2" ? { ...crash, conditions } : statusOf?.(object);
      },
    });
    await setImage("v2");
    await runs("v2:- v1:- v1:- v1:-");
    await fleet.small.pass(40_000);
    expect(await status()).toMatchObject({ phase: "Progressing" });
    expect((await status())?.failures).toBeUndefined();
    isOnTrial = false;
    await fleet.small.client.remove(podResource, (await listTills())[0] as Pod, {});
    await is("Undone");
  });

  it("lets a group's value wait for the code, and then rolls it out in stages to its boards alone", async () => {
    await start();
    await setImage("v2");
    await approve();
    const { version } = (await status()) ?? {};
    expect((await bramble("values set daemonset/till LIMIT=7 --group size=large")).out).toContain(
      "after any rollout that is under way",
    );
    await fleet.small.pass(3_000);
    expect(await status()).toMatchObject({ version, phase: "Progressing" });
    expect((await bramble("values show daemonset/till")).out).toContain(
      "On b2, b3, the change of LIMIT waits for the rollout that is under way",
    );
    await fleet.small.until("the code is good", async () => (await status())?.good === version);
    const [first, , , last] = await listUids();
    await asksForApproval();
    await approve();
    await runs("v2:- v2:7 v2:7 v2:-");
    await is("Complete");
    await fleet.small.pass(5_000);
    expect(await listUids()).toEqual(expect.arrayContaining([first, last]));
    expect((await fleet.small.client.get(daemonSetResource, till)).status.updatedNumberScheduled).toBe(4);
    expect((await bramble("values show daemonset/till")).out).not.toContain("waits");
    const { revisions } = JSON.parse((await bramble("rollout history daemonset/till -o json")).out);
    expect(revisions.at(-1)).toMatchObject({
      author: administrator.user,
      changes: [expect.stringMatching(/values .*: LIMIT$/)],
    });
  });

  it("keeps a group's value when code is undone, by the fleet or by a user", async () => {
    await start();
    await setImage("unready");
    await runs("unready:- v1:- v1:- v1:-");
    await bramble("values set daemonset/till LIMIT=7 --group size=large");
    await is("Undone");
    expect(await readAnnotations()).not.toHaveProperty(["bramble.io/values-differ"]);
    await approve();
    await runs("v1:- v1:7 v1:7 v1:-");
    await is("Complete");
    await setImage("v2");
    await approve();
    await is("Complete");
    const { spec } = await fleet.small.client.get(daemonSetResource, till);
    // The first template had no stamp.
    const template = {
      metadata: { annotations: null },
      spec: { ...spec.template.spec, containers: [{ name: "till", image: "v1" }] },
    };
    await fleet.small.client.mergePatch(daemonSetResource, till, { spec: { template } });
    await approve();
    await runs("v1:- v1:7 v1:7 v1:-");
  });

  it("gives a group's value its own try when it was undone with a value for all boards", async () => {
    await start();
    await bramble("values set daemonset/till LIMIT=7 --group size=large");
    await asksForApproval();
    const [kind, data] = isProject ? ["secrets", btoa("bad")] : ["configmaps", "bad"];
    const base = `/api/v1/namespaces/default/${kind}/till-variables`;
    await fleet.small.test.send("PATCH", base, { data: { LIMIT: data } }, "application/merge-patch+json");
    await fleet.small.pass(4_000);
    await approveUnlessUndone();
    await is("Undone");
    await approve();
    await runs("v1:- v1:7 v1:7 v1:-");
  });

  it("undoes a group's value that fails, and lets later code go on without it", async () => {
    await start();
    await bramble("values set daemonset/till LIMIT=bad --group size=large");
    await approveUnlessUndone();
    await is("Undone");
    await fleet.small.pass(15_000);
    expect(await status()).toMatchObject({ phase: "Undone" });
    expect((await bramble("values show daemonset/till --board b2")).out).toContain(
      "On b2, the change of LIMIT is not rolled out",
    );
    await setImage("v2");
    await approve();
    await is("Complete");
    await fleet.small.pass(15_000);
    expect(await status()).toMatchObject({ phase: "Complete" });
    await runs("v2:- v2:- v2:- v2:-");
  });
});
