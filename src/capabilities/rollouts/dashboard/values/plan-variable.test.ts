import { expect, it } from "vitest";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { boardSelector } from "../../contract/values/value-change.ts";
import { type Application, listVariableRows } from "../../contract/variables/list-variables.ts";
import type { NamedFamily } from "../../contract/variables/plan-value.ts";
import { decideVariable, planVariable, type VariableEdit } from "../../contract/variables/plan-variable.ts";
import { describeRestarts } from "./describe-restarts.ts";
import { buildUndoDraft, closedDraft } from "./value-draft.ts";

const restarts = { "bramble.io/restart-on-change": "true" };
const b2 = boardSelector("b2");
const envFrom = [{ configMapRef: { name: "shared" } }];

function buildFamily(name: string, data: object, variants: Record<string, object> = {}): NamedFamily {
  const kind = "ConfigMap";
  const namespace = "default";
  const labels = { "bramble.io/variant-of": name };
  const buildVariant = ([board, values]: [string, object]) => {
    const annotations = { "bramble.io/nodes": boardSelector(board) };
    return { kind, metadata: { name: `${name}-${board}`, namespace, labels, annotations }, data: { ...values } };
  };
  const base = { kind, metadata: { name, namespace }, data: { ...data } };
  return { kind, name, namespace, base, variants: Object.entries(variants).map(buildVariant) };
}

function buildApplication(container: object, annotations: Record<string, string>, ...families: NamedFamily[]) {
  const spec = { template: { spec: { containers: [{ name: "main", ...container }] } } };
  const metadata = { name: "web", namespace: "default", annotations };
  const object: PlainObject = { apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec };
  return { object, families: new Map(families.map((family) => [`configmap/${family.name}`, family])) };
}

/** Returns the changed objects by name, null for a deleted one, and the sentence about restarts. */
function change(application: Application, given: Partial<VariableEdit>) {
  const edit = { container: "main", name: "A", selector: "", text: "new", isSecret: false, ...given };
  const { object, families } = application;
  const decision = decideVariable(application, edit);
  const ref = decision.stored?.ref;
  const family =
    ref && (families.get(`configmap/${ref.name}`) ?? { ...ref, namespace: "default", base: undefined, variants: [] });
  const stored = [object, family?.base, ...(family?.variants ?? [])];
  const entries = planVariable({ object, edit, decision, family }).map((planned) => {
    if ("object" in planned) return [(planned.object as PlainObject).metadata.name, planned.object];
    const current = structuredClone(stored.find((each) => each?.metadata.name === planned.target.name));
    return [planned.target.name, planned.type === "update" ? planned.change(current as PlainObject) : null];
  });
  const objects = Object.fromEntries(entries);
  const words = describeRestarts(application, decision, edit.selector, [{ name: "b1" }, { name: "b2" }]);
  return { objects, env: objects["web"]?.spec.template.spec.containers[0].env, words };
}

it("lists only the values that reach a container", () => {
  const optional = { configMapKeyRef: { name: "few", key: "c", optional: true } };
  const container = {
    envFrom: [...envFrom, { prefix: "X_", configMapRef: { name: "few" } }],
    env: [
      { name: "A", value: "pa$$word" },
      { name: "C", valueFrom: optional },
    ],
  };
  const shared = buildFamily("shared", { A: "hidden", C: "general" }, { b1: { A: "hidden" } });
  const rows = listVariableRows(buildApplication(container, {}, shared, buildFamily("few", {}, { b2: { c: "own" } })));
  expect(rows.map(({ name, boards, text, note }) => `${name} ${boards}: ${text ?? note}`)).toEqual([
    "A all boards: pa$word",
    "C all boards: general",
    "C all boards: not set",
    "C b2: own",
    "X_c b2: own",
  ]);
});

it("writes a plain variable so that the container gets the typed text", () => {
  const { env } = change(buildApplication({}, {}), { text: "$(HOME)$$" });
  expect(env).toEqual([{ name: "A", value: "$$(HOME)$$$" }]);
});

it("leaves a plain variable in the template, and drops the values of an earlier use", () => {
  const earlier = buildFamily("web-variables", { A: "stale" }, { b1: { A: "stale" } });
  const { objects, env } = change(buildApplication({ env: [{ name: "A", value: "old" }] }, {}, earlier), {
    selector: b2,
  });
  expect([env, objects["web-variables"].data]).toEqual([[{ name: "A", value: "old" }], {}]);
  expect(objects).toMatchObject({
    "web-variables-b1": null,
    "web-variables-b2": { data: { A: "new" } },
    web: { metadata: { annotations: restarts } },
  });
});

it("adds a variable to the application's own objects, never to a shared one", () => {
  const shared = buildApplication({ envFrom }, restarts, buildFamily("shared", {}));
  expect(change(shared, { isSecret: true }).objects["web-variables"]).toMatchObject({
    kind: "Secret",
    data: { A: "bmV3" },
  });
  expect(Object.keys(change(shared, {}).objects)).toEqual(["web"]);
  const own = buildApplication({ envFrom: [{ configMapRef: { name: "web" } }] }, restarts, buildFamily("web", {}));
  expect(Object.keys(change(own, { selector: b2 }).objects)).toEqual(["web-b2"]);
});

it("says that only the pods whose value changes restart, also the first time", () => {
  const shared = buildFamily("shared", { A: "old" }, { b1: { A: "own" } });
  const first = change(buildApplication({ envFrom }, {}, shared), { selector: b2 });
  expect(first.objects["web"].spec.template.metadata).toBeUndefined();
  expect(first.words).toBe("The pods on b2 restart. The others keep running.");
  const later = change(buildApplication({ envFrom }, restarts, shared), {});
  expect(Object.keys(later.objects)).toEqual(["shared"]);
  expect(later.words).toBe("The pods on b2 restart. The others keep running.");
  const declined = change(buildApplication({ envFrom }, { "bramble.io/restart-on-change": "false" }, shared), {});
  expect(declined.words).toMatch(/^No pod restarts/);
});

it("says that a pinned board gets its own value, and no other", () => {
  const pins = JSON.stringify([{ boards: ["b2"], version: "a", since: "2026-01-01T00:00:00Z" }]);
  const annotations = { ...restarts, "bramble.io/pinned-boards": pins };
  const application = buildApplication({ envFrom }, annotations, buildFamily("shared", { A: "old" }));
  expect(change(application, { selector: b2 }).words).toBe("The pods on b2 restart. The others keep running.");
  expect(change(application, { selector: "" }).words).toMatch(/ until you unpin them: b2\.$/);
  expect(change(application, { selector: boardSelector("b1") }).words).toContain("The pods on b1 restart.");
});

it("still restarts the pods if an earlier attempt has stored only the value", () => {
  const halfway = buildApplication({ envFrom }, {}, buildFamily("shared", { A: "old" }, { b2: { A: "new" } }));
  expect(Object.keys(change(halfway, { selector: b2 }).objects)).toEqual(["web"]);
});

it("announces restarts also with OnDelete, with stages, and to a user who cannot see the pods", () => {
  const shared = buildFamily("shared", { A: "old" });
  const application = buildApplication({ envFrom }, restarts, shared);
  const spec = { ...Object(application.object["spec"]), updateStrategy: { type: "OnDelete" } };
  const onDelete = { ...application, object: { ...application.object, kind: "StatefulSet", spec } };
  expect(change(onDelete, {}).words).toMatch(/^The pods whose value changes restart, although/);
  expect(change(onDelete, { name: "PLAIN" }).words).toContain("when you delete it");
  const staged = buildApplication({ envFrom }, { ...restarts, "bramble.io/auto-rollback": "true" }, shared);
  expect(change(staged, { selector: b2 }).words).toContain("This applies at once on b2");
  const decision = { stored: { ref: shared, key: "A" } };
  expect(describeRestarts(application, decision, "", undefined)).toBe("The pods whose value changes restart.");
});

it("offers no undo that would turn a reference to another variable into plain text", () => {
  const undo = (value: string) => {
    const rows = listVariableRows(buildApplication({ env: [{ name: "A", value }] }, {}));
    return buildUndoDraft({ ...closedDraft, mode: "change", container: "main", name: "A", text: "new" }, rows)?.text;
  };
  expect([undo("$(B)/x"), undo("$$(B)/x")]).toEqual([undefined, "$(B)/x"]);
});

it("refuses changes that would break a pod", () => {
  const env = [{ name: "A", valueFrom: { configMapKeyRef: { name: "shared", key: "a" } } }];
  const required = buildApplication({ env }, {}, buildFamily("shared", { a: "old" }, { b2: { a: "own" } }));
  expect(() => change(required, { text: undefined })).toThrow("No pod starts without A");
});
