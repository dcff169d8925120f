/** A namespace's user writes what only the fleet should, through the real API server, controllers and history. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import { fillHistory } from "#test/support/history/fill-history.ts";
import { startRecordedNamespaces } from "#test/support/history/recorded-namespaces.ts";
import {
  annotationValue,
  brambleNames,
  namespaceUserWrite,
  sendUserWrite,
  type UserWrite,
  userKinds,
  userMark,
} from "#test/support/namespace-user-writes.ts";
import type { Tenant } from "#test/support/two-namespaces.ts";
import { annotated, deployment } from "./references/trial.ts";

const restored = "bramble.io/restored";
const claim = { spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } } };
const titlesOf = (entries: readonly HistoryEntry[]) => entries.map(({ title }) => title);

/** All names on each kind, so that none is missed: at its creation or later, on the object or in its template. */
const allNames: fc.Arbitrary<UserWrite[]> = fc.array(annotationValue(), { minLength: 7, maxLength: 7 }).map((values) =>
  userKinds.flatMap((kind) =>
    [false, true, false].map((isInTemplate, round) => {
      const entries = brambleNames.map((key, index) => [key, values[(round + index) % values.length]]);
      return { kind, name: "notes", isInTemplate, labels: {}, annotations: Object.fromEntries(entries) };
    }),
  ),
);
const anyWrites = fc.array(namespaceUserWrite(), { minLength: 150, maxLength: 150 });

/** The problems that the drawn objects really have. Their advice may quote a wrong setting. */
const realProblems = [
  /^The web site team\/\w+ answers 503$/,
  /^The Service team\/\w+ has no pods/,
  /^The rollout of team\/\w+ cannot go on$/,
  /^(A pod|\d+ pods) of team\/[\w-]+ cannot be scheduled/,
  /^The bridge \w+ is not ready$/,
  /^team\/\w+ is (Down|Degraded)/,
  /^The update of team\/\w+ waits: no board would take its new pod$/,
];

function isTrue({ type, namespace, user, title }: HistoryEntry): boolean {
  if (namespace !== "team") return false;
  if (type === "change") return user === "team/user" && title.startsWith("team/user ");
  return type === "problem" && realProblems.some((words) => words.test(title));
}

/** Halves a refused write, so that one invalid value does not keep the others out. */
async function sendWhatIsAccepted(user: Tenant, write: UserWrite): Promise<void> {
  const { status, body } = await sendUserWrite(user, write);
  expect(status, body.message).toBeLessThan(500);
  const entries = Object.entries(write.annotations);
  if (status < 300 || entries.length < 2) return;
  for (const half of [entries.slice(0, entries.length / 2), entries.slice(entries.length / 2)])
    await sendWhatIsAccepted(user, { ...write, annotations: Object.fromEntries(half) });
}

it.each([
  ["all names on each kind", allNames, 2],
  ["any names on any kind", anyWrites, 4],
])("%s: no entry is forged, and none is pushed out", { timeout: 180_000 }, async (_, drawn, numRuns) => {
  const property = fc.property(drawn, async (writes) => {
    await using recorded = await startRecordedNamespaces();
    const { fleet, shop, team, pass, readEntries } = recorded;
    for (const owner of [shop, shop.in("team")]) await owner.create("ConfigMap", "of-admin");
    await pass(60);
    const before = await readEntries();
    expect(titlesOf(before)).toContainEqual(expect.stringMatching(/^admin .* team/));
    await fillHistory(fleet.test.store, fleet.test.clock, 1, "team");
    for (const [index, write] of writes.entries()) {
      await sendWhatIsAccepted(team, write);
      if (index % 10 === 9) await pass(0.5);
    }
    await pass(120);
    const after = (await readEntries()).filter(({ id }) => !id.includes(".deployments.web-"));
    const known = new Set(before.map(({ id }) => id));
    expect(after.filter(({ id }) => known.has(id)).length).toBe(known.size);
    const added = after.filter(({ id }) => !known.has(id));
    expect(added.filter((entry) => !isTrue(entry))).toEqual([]);
    expect(added.map(({ user }) => user)).toContain("team/user");
  });
  await fc.assert(property, { numRuns, endOnFailure: true });
});

it("records only the leader's result as a restore, and lets a command clear that result", async () => {
  await using recorded = await startRecordedNamespaces();
  const { fleet, shop, team, pass, readEntries } = recorded;
  const created = await team.create("PersistentVolumeClaim", "data", { ...claim, ...annotated({ [restored]: "old" }) });
  expect(created.metadata.annotations ?? {}).toEqual({});
  await shop.in("team").patch("PersistentVolumeClaim", "data", annotated({ [restored]: "from an exported file" }));
  await fleet.client.mergePatch(persistentVolumeClaimResource, created.metadata, annotated({ [restored]: "from 1a" }));
  const { body, warnings } = await team.tryPatch(
    "PersistentVolumeClaim",
    "data",
    annotated({ [restored]: "by admin" }),
  );
  expect(body.metadata.annotations).toEqual({ [restored]: "from 1a" });
  expect(warnings).toEqual([`the annotation ${restored} is ignored: only the fleet sets it`]);
  const cleared = await team.patch("PersistentVolumeClaim", "data", {
    metadata: { annotations: { [restored]: null } },
  });
  expect(cleared.metadata.annotations ?? {}).toEqual({});
  for (const result of [{ "bramble.io/restore-failure": "the disk is full" }, { [restored]: "from 1b" }])
    await fleet.client.mergePatch(persistentVolumeClaimResource, created.metadata, annotated(result));
  await pass(15);
  const restores = (await readEntries()).filter(({ type }) => type === "restore");
  expect(restores.map(({ title, detail }) => `${title}: ${detail}`).sort()).toEqual([
    "The claim team/data could not be restored: the disk is full",
    "The claim team/data was restored: from 1a",
    "The claim team/data was restored: from 1b",
  ]);
});

it("passes no report from a template or a workload to the objects that controllers make", async () => {
  await using recorded = await startRecordedNamespaces();
  const { fleet, team } = recorded;
  const keys = ["aside-of", "changed-values", "failure", "restored", "trial", "undone"];
  const { metadata } = annotated(Object.fromEntries(keys.map((key) => [`bramble.io/${key}`, userMark])));
  const { spec } = deployment(metadata);
  const volumes = [{ name: "scratch", ephemeral: { volumeClaimTemplate: { metadata, ...claim } } }];
  const template = { ...spec.template, spec: { ...spec.template.spec, volumes } };
  const volumeClaimTemplates = [{ metadata: { ...metadata, name: "data" }, ...claim }];
  const set = { metadata, spec: { ...spec, template, volumeClaimTemplates } };
  await team.create("Deployment", "web", { metadata, spec });
  await team.create("StatefulSet", "db", set);
  await fleet.until("both claims exist", async () => (await team.list("PersistentVolumeClaim")).length === 2);
  // The same file is applied again, although the claim templates cannot be changed.
  expect((await team.patch("StatefulSet", "db", set)).metadata.generation).toBe(1);
  for (const kind of ["Deployment", "ReplicaSet", "ControllerRevision", "Pod", "PersistentVolumeClaim"])
    expect(JSON.stringify(await team.list(kind)), kind).not.toContain(userMark);
});

it("does not take a user's object for a join token, a grant, or the work of a controller", async () => {
  await using recorded = await startRecordedNamespaces();
  const { team, pass, readEntries } = recorded;
  const { uid } = (await team.create("ConfigMap", "owner")).metadata;
  await pass(15);
  const ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name: "owner", uid, controller: true }];
  await team.create("ConfigMap", "hidden", { metadata: { ownerReferences } });
  await team.create("Secret", "bootstrap-token-abcdef", { type: "bootstrap.kubernetes.io/token" });
  await team.create("RoleBinding", "bramble:access:ben", {
    metadata: { labels: { "bramble.io/access-grant": "ben" } },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" },
    subjects: [{ kind: "User", name: "eve" }],
  });
  await pass(15);
  expect(
    titlesOf(await readEntries())
      .slice(-3)
      .sort(),
  ).toEqual([
    "team/user created the ConfigMap team/hidden",
    "team/user created the RoleBinding team/bramble:access:ben",
    "team/user created the Secret team/bootstrap-token-abcdef",
  ]);
});

it("gives all accounts of a namespace one rate, and counts the rest", async () => {
  await using recorded = await startRecordedNamespaces();
  const { fleet, shop, team, pass, readEntries } = recorded;
  await team.create("RoleBinding", "all", {
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "edit" },
    subjects: [{ kind: "Group", name: "system:serviceaccounts:team" }],
  });
  await pass(15);
  const path = "/api/v1/namespaces/team/configmaps";
  for (let index = 0; index < 500; index += 1) {
    const account = accountTransport(fleet.test.api, { namespace: "team", name: `helper-${index}` });
    await account.request({ method: "POST", path, query: {}, body: { metadata: { name: `map-${index}` } } });
  }
  await pass(15);
  await shop.in("team").create("ConfigMap", "later");
  await pass(15);
  const entries = await readEntries();
  const told = entries.filter(({ user }) => user?.startsWith("team/helper-")).length;
  expect(told).toBeLessThanOrEqual(120);
  expect(titlesOf(entries).slice(-2)).toEqual([
    `${500 - told} further changes by accounts of team came too fast, and were left out`,
    "admin created the ConfigMap team/later",
  ]);
});

it("records a web site's problem as a problem, with its advice", async () => {
  await using recorded = await startRecordedNamespaces();
  const { team, pass, readEntries } = recorded;
  await sendUserWrite(team, { kind: "Ingress", name: "notes", isInTemplate: false, labels: {}, annotations: {} });
  await pass(90);
  expect((await readEntries()).filter(({ type }) => type !== "change")).toMatchObject([
    { type: "problem", title: "The web site team/notes answers 503", detail: expect.stringContaining("edit ingress") },
  ]);
});
