import { expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

function convert(keys: string) {
  const { all, notes } = converted(`services: {a: {image: a, ${keys}}}`);
  return { ...all.findLast(({ spec }) => spec?.template !== undefined), notes };
}

const policy = "{bramble.io/rollout-policy: gradual}";

it.each([`labels: ${policy}`, `deploy: {labels: ${policy}}`])("gives the workload the policy of {%s}", (keys) => {
  const { metadata, spec, notes } = convert(keys);
  expect(metadata.annotations["bramble.io/rollout-policy"]).toBe("gradual");
  expect(spec.template).toEqual(convert("").spec.template);
  expect(notes).toEqual([]);
});

it.each([
  [
    "mode: global, update_config: {parallelism: 3, delay: 1m30s, order: stop-first}",
    { minReadySeconds: 90, updateStrategy: { rollingUpdate: { maxUnavailable: 3 } } },
  ],
  ["mode: global, update_config: {parallelism: 0}", { updateStrategy: { rollingUpdate: { maxUnavailable: "100%" } } }],
  [
    "replicas: 4, update_config: {parallelism: 2, delay: 10s, order: start-first}",
    { minReadySeconds: 10, strategy: { rollingUpdate: { maxSurge: 2, maxUnavailable: 0 } } },
  ],
])("obeys {%s}", (deploy, spec) => {
  expect(convert(`deploy: {${deploy}}`)).toMatchObject({ spec, notes: [] });
});

it.each([
  ["deploy: {update_config: {monitor: 1m}}", "monitor has no effect: to watch each stage"],
  ["deploy: {update_config: {order: first}}", "write stop-first or start-first"],
  ["deploy: {mode: global, update_config: {order: start-first}}", "no effect on a global service"],
  [`restart: "no", labels: ${policy}`, "runs once, as a Job"],
])("warns of {%s}", (keys, text) => {
  expect(convert(keys).notes).toEqual([expect.stringContaining(text)]);
});

const policyKey = "bramble.io/rollout-policy";

function convertGlobal(labels: Readonly<Record<string, object>>) {
  const services = Object.entries(labels).map(([name, own]) => [
    name,
    { image: name, deploy: { mode: "global" }, ...own },
  ]);
  const { find } = converted(JSON.stringify({ services: Object.fromEntries(services) }));
  return { project: find("Project", "home"), till: find("DaemonSet", "till") };
}

const withPolicy = (name: string) => ({ labels: { [policyKey]: name } });

it.each([
  [{ till: {}, db: {} }, "gradual"],
  [{ till: withPolicy("none"), db: {} }, "none"],
  [{ till: withPolicy("careful"), db: {}, screen: withPolicy("careful") }, "careful"],
  [{ till: {}, db: { ...withPolicy("careful"), profiles: ["other"] } }, "careful"],
])("gives the policy of global services to their Project: %j", (labels, expected) => {
  const { project, till } = convertGlobal(labels);
  expect(project.metadata.annotations).toEqual({ [policyKey]: expected });
  expect(JSON.stringify(till)).not.toContain(policyKey);
});

it("refuses global services with different policies, and names them", () => {
  expect(() =>
    convertGlobal({ till: withPolicy("careful"), db: withPolicy("none"), screen: withPolicy("careful") }),
  ).toThrow(/"careful" for (till, screen|screen, till).* write one value/);
});

it("gives a project without global services no policy", () => {
  expect(converted("services: {a: {image: a}}").find("Project", "home").metadata.annotations).toBeUndefined();
});
