/** Tries the references of claims, sources and events, and the kinds that users cannot write. */
import { expect } from "vitest";
import { claimRestoreController } from "#capabilities/backups/leader/restore-controller.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { kindsRow, readReferenceTable } from "#test/support/reference-table.ts";
import type { Tenant, TwoNamespaces } from "#test/support/two-namespaces.ts";
import { annotated, expectRefused, pod, type Trials } from "./trial.ts";

const claimKind = "PersistentVolumeClaim";

function claim(spec: object = {}) {
  return { spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } }, ...spec } };
}

function mountOnBoard(tenant: Tenant, claimName: string): Promise<unknown> {
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName } }];
  return tenant.create("Pod", claimName, pod({ nodeName: "b1", volumes }));
}

/** Returns the name of the new claim's volume. */
async function createBoundClaim({ fleet }: TwoNamespaces, tenant: Tenant, name: string): Promise<string> {
  await tenant.create(claimKind, name, claim());
  await mountOnBoard(tenant, name);
  await fleet.until("the claim is bound", async () => (await tenant.find(claimKind, name)).status.phase === "Bound");
  return (await tenant.find(claimKind, name)).spec.volumeName;
}

export const dataTrials: Trials = {
  async Volumes(namespaces) {
    const { fleet, shop, team } = namespaces;
    const volumeName = await createBoundClaim(namespaces, shop, "data");
    await team.create(claimKind, "data", claim({ volumeName }));
    await team.create(claimKind, "selecting", claim({ selector: { matchLabels: { "bramble.io/board": "b1" } } }));
    await mountOnBoard(team, "selecting");
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
    await team.create("Pod", "reader", pod({ volumes }));
    await fleet.until("the pod waits", async () => (await team.events("reader")).includes("FailedScheduling"));
    await fleet.pass(1000);
    expect((await team.find(claimKind, "data")).status.phase).toBe("Pending");
    expect((await team.find(claimKind, "selecting")).spec.volumeName).not.toBe(volumeName);
    expect((await shop.find("PersistentVolume", volumeName)).spec.claimRef.namespace).toBe("shop");
  },

  async Clones(namespaces) {
    const { fleet, shop, team } = namespaces;
    await team.create(claimKind, "other", claim({ volumeName: await createBoundClaim(namespaces, shop, "data") }));
    const sources = [
      ["named", { dataSource: { kind: claimKind, name: "other" } }, "is not bound yet"],
      ["direct", { dataSourceRef: { kind: claimKind, name: "data", namespace: "shop" } }, "another namespace"],
    ] as const;
    for (const [name, source, refusal] of sources) {
      await team.create(claimKind, name, claim(source));
      await mountOnBoard(team, name);
      await fleet.until(refusal, async () => (await team.events(name)).includes(refusal));
    }
    expect(await shop.list("PersistentVolume")).toHaveLength(1);
  },

  async Restores(namespaces) {
    const { fleet, shop, team } = namespaces;
    const { client, environment } = fleet;
    await team.create(claimKind, "other", claim({ volumeName: await createBoundClaim(namespaces, shop, "data") }));
    await createBoundClaim(namespaces, team, "own");
    const order = annotated({ "bramble.io/copying": "restoring from backup nightly/1" });
    for (const name of ["other", "own"]) await team.patch(claimKind, name, order);
    const context = { ...environment, client, informers: new SharedInformers(client, environment) };
    const boards = { open: () => Promise.reject(new Error("this fleet has no backups")) };
    const ending = new AbortController();
    const ports = { boards, node: "b1", authority: "ca" };
    const running = runControllers(context, [claimRestoreController(context, ports)], ending.signal);
    // Without a schedule, each restore that begins fails at once.
    await fleet.until("a restore begins", async () => (await team.events("own")).includes("RestoreFailed"));
    await fleet.pass(1000);
    ending.abort();
    await running;
    expect(await team.events("other")).not.toContain("Restore");
  },

  async Operations(namespaces) {
    const { fleet, shop, team } = namespaces;
    const orderOf = (name: string, action: string, more: object) => ({ id: "1", action, claims: [{ name, ...more }] });
    const directory = orderOf("own", "UseDirectory", { directory: "0000000a" });
    await team.create(claimKind, "own", claim({ operation: directory }));
    expect((await team.find(claimKind, "own")).spec.operation).toBeUndefined();
    await expect(team.patch(claimKind, "own", { spec: { operation: directory } })).rejects.toThrow("persistentvolumes");
    await team.create(claimKind, "other", claim({ volumeName: await createBoundClaim(namespaces, shop, "data") }));
    const operation = orderOf("other", "RestoreBackup", { schedule: "nightly", backup: "1" });
    await team.patch(claimKind, "other", { spec: { operation } });
    const readStatus = async () => (await team.find(claimKind, "other")).status.operation;
    await fleet.until("the operation fails", async () => (await readStatus())?.phase === "Failed");
    expect((await readStatus()).message).toContain("other has no volume");
  },

  async Sources({ team }) {
    const source = (spec: object) =>
      team.tryCreate("ManifestSource", "app", { spec: { serviceAccountName: "user", ...spec } });
    const git = { url: "https://git.invalid/a.git" };
    await expectRefused(source({ folder: "/srv/manifests" }), "folders.bramble.io");
    await expectRefused(source({ git: { url: "file:///srv/a.git" } }), "spec.git.url", 422);
    await expectRefused(source({ git: { ...git, secretName: "shop/key" } }), "spec.git.secretName", 422);
    await expectRefused(source({ git, serviceAccountName: "shop/deployer" }), "spec.serviceAccountName", 422);
  },

  async "Secrets of a source"({ team }) {
    const git = { url: "https://git.invalid/a.git" };
    const source = (spec: object) =>
      team.tryCreate("ManifestSource", "app", { spec: { serviceAccountName: "user", git, ...spec } });
    const secret = { secretName: "shop/key" };
    await expectRefused(source({ decryption: secret }), "spec.decryption.secretName", 422);
    await expectRefused(source({ variablesFrom: [secret] }), "spec.variablesFrom[0].secretName", 422);
  },

  async Events({ shop, team }) {
    const involvedObject = { kind: "Pod", namespace: "shop", name: "web" };
    await expectRefused(team.tryCreate("Event", "old", { involvedObject }), "involvedObject.namespace", 422);
    const newer = { eventTime: "2026-01-01T00:00:00.000000Z", reportingComponent: "a", reportingInstance: "a" };
    await team.tryCreate("Event", "new", { involvedObject, ...newer, action: "Lie", reason: "Lie", type: "Warning" });
    expect(await shop.events("web")).toBe("");
  },

  async [kindsRow]({ team }) {
    for (const kind of readReferenceTable().get(kindsRow) ?? []) {
      await expectRefused(team.tryCreate(kind, "any"), "cannot create");
      await expectRefused(team.tryPatch(kind, "any", {}), "cannot patch");
    }
  },
};
