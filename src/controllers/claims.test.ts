import { describe, expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import { makePod, makeReplicaSet } from "#test/support/client/objects.ts";
import { planOwnerChanges } from "./claims.ts";
import { controllerReference } from "./pod-from-template.ts";

const set = makeReplicaSet("web");
const friend = { apiVersion: "v1", kind: "ConfigMap", name: "friend", uid: "friend" };
const labels = { app: "web" };
const matches = (pod: Pod) => pod.metadata.labels?.["app"] === "web";

describe("planClaims", () => {
  const claims = (owned: readonly Pod[], orphans: readonly Pod[], workload = set) =>
    planOwnerChanges(workload, owned, orphans, matches).map(({ object, ownerReferences }) => [
      object.metadata.name,
      ownerReferences.map(({ uid }) => uid),
    ]);

  it("adopts objects that match and have no controller, and keeps their other owners", () => {
    const orphans = [
      makePod("plain", { metadata: { labels } }),
      makePod("befriended", { metadata: { labels, ownerReferences: [friend] } }),
      makePod("other", { metadata: { labels: { app: "db" } } }),
    ];
    expect(claims([], orphans)).toEqual([
      ["plain", ["uid-web"]],
      ["befriended", ["friend", "uid-web"]],
    ]);
  });

  it("takes nothing from another controller", () => {
    const ownerReferences = [controllerReference(makeReplicaSet("twin"))];
    expect(claims([], [makePod("theirs", { metadata: { labels, ownerReferences } })])).toEqual([]);
  });

  it("releases its own that match no longer, and keeps their other owners", () => {
    const ownerReferences = [friend, controllerReference(set)];
    const owned = [
      makePod("mine", { metadata: { labels, ownerReferences } }),
      makePod("taken out", { metadata: { labels: { app: "debug" }, ownerReferences } }),
    ];
    expect(claims(owned, [])).toEqual([["taken out", ["friend"]]]);
  });

  it("neither adopts nor releases while the workload is being deleted", () => {
    const ending = makeReplicaSet("web", { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } });
    const owned = [makePod("taken out", { metadata: { ownerReferences: [controllerReference(set)] } })];
    expect(claims(owned, [makePod("plain", { metadata: { labels } })], ending)).toEqual([]);
  });
});
