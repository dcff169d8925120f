import { expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { lifecycleAnnotation } from "../lifecycle.ts";

const convert = (services: string) => converted(`services: {${services}}`);

it("keeps the restart policy and the image's health settings out of the pod template", () => {
  const plain = convert("a: {image: a, restart: always}");
  const changed = convert("a: {image: a, healthcheck: {interval: 5s, start_interval: 1s}}");
  expect(changed.template("a")).toEqual(plain.template("a"));
  expect(changed.notes).toEqual([]);
});

it.each([
  ["init: true", "", ["b"]],
  ["", "init: true", ["a"]],
  ["pid: host", "init: false", ["b"]],
  ["init: true", 'pid: "service:a"', undefined],
  ["", "", undefined],
])("with {%s} and {%s} in one pod, %j keep their own processes", (first, second, names) => {
  const { find } = convert(`a: {image: a, ${first}}, b: {image: b, network_mode: "service:a", ${second}}`);
  expect(lifecycleAnnotation.read(find("Deployment", "a")).value?.ownProcesses).toEqual(names);
});

it("follows volumes_from through other services, and warns where a VOLUME has no single claim", () => {
  const { find, notes } = convert(`a: {image: a}, b: {image: b, volumes_from: [a]},
    c: {image: c, deploy: {update_config: {order: start-first}}}, d: {image: d, volumes_from: ["b:ro", c]}`);
  expect(lifecycleAnnotation.read(find("Deployment", "d")).value?.volumesFrom).toEqual([
    { container: "d", app: "b", lender: "b", readOnly: true },
    { container: "d", app: "a", lender: "a", readOnly: true },
  ]);
  expect(notes).toEqual([
    expect.stringContaining("with `order: start-first`, volumes_from brings the mounts of c, but"),
  ]);
});

it.each([
  ['restart: "no"', "Never", 0],
  ["restart: on-failure:3", "Never", 3],
  ["restart: on-failure:0", "OnFailure", 1_000_000],
  ["deploy: {restart_policy: {condition: on-failure, max_attempts: 2}}", "Never", 2],
])("gives the Job of {%s} the policy %s and %i retries", (keys, restartPolicy, backoffLimit) => {
  const { spec } = convert(`a: {image: a, ${keys}}`).all.findLast(({ kind }) => kind === "Job");
  expect(spec).toMatchObject({ backoffLimit, template: { spec: { restartPolicy } } });
});

it("replaces a pod with its dependency only if that has `restart: true`", () => {
  const convertWith = (image: string) =>
    convert(`vpn: {image: a}, db: {image: ${image}}, other: {image: a, depends_on: [db]},
      app: {image: a, network_mode: "service:vpn", depends_on: {db: {condition: service_started, restart: true}}}`);
  const before = convertWith("one");
  const after = convertWith("two");
  expect(after.template("vpn")).not.toEqual(before.template("vpn"));
  expect(after.template("other")).toEqual(before.template("other"));
  expect(after.notes).toEqual([]);
});

it("names the container of a shared pod that must complete, and the dependencies that may fail", () => {
  const { template, find } = convert(`vpn: {image: a}, setup: {image: a, network_mode: "service:vpn"},
    app: {image: a, depends_on: {setup: {condition: service_completed_successfully, required: false}}}`);
  expect(template("app").metadata.annotations).toEqual({ "bramble.io/starts-after": "vpn/setup=completed" });
  expect(lifecycleAnnotation.read(find("Deployment", "app")).value?.optional).toEqual(["vpn/setup"]);
});

it.each([
  ["int", "SIGINT"],
  ["28", "SIGWINCH"],
  ["37", "SIGRTMIN+3"],
  ["SIGRTMAX", "SIGRTMAX"],
])("reads the stop signal %s as %s", (written, stopSignal) => {
  const [container] = convert(`a: {image: a, stop_signal: ${written}}`).template("a").spec.containers;
  expect(container.lifecycle).toEqual({ stopSignal });
});

it("warns of the labels of Swarm's own tools, which do not see them here", () => {
  const { notes } = convert("a: {image: a, deploy: {labels: [swarm.cronjob.enable=true]}}");
  expect(notes).toEqual([expect.stringContaining("use that program's own settings")]);
});

it("gives a shared pod the longest grace period of its services, also if that is the default", () => {
  const { template } = convert('a: {image: a, stop_grace_period: 1s}, b: {image: a, network_mode: "service:a"}');
  expect(template("a").spec.terminationGracePeriodSeconds).toBe(10);
});

it.each([
  ["a: {image: a, stop_signal: SIGHALT}", 'stop_signal is "SIGHALT": write a signal'],
  ["a: {image: a, restart: sometimes}", 'restart is "sometimes": write always'],
  [
    'a: {image: a}, b: {image: a, depends_on: [a]}, c: {image: a, network_mode: "service:a", depends_on: [b]}',
    "a cycle among a, b",
  ],
])("refuses {%s}", (services, message) => {
  expect(() => convert(services)).toThrow(message);
});
