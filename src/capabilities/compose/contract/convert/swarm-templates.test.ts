import { expect, it } from "vitest";
import { buildEnvironment } from "#agent/pod/environment.ts";
import { expandVariables } from "#agent/pod/expand.ts";
import { podHostname } from "#agent/pod/pod-files.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import { podResource } from "#api/kinds/pod.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { converted, type TestFiles } from "#test/support/capabilities/compose/contract/converted.ts";
import { changePodNames } from "../../board/change-pod-names.ts";

/** Converts the service `meter`, and returns what its pod `meter-x7` has on the board `shed`. */
function run(keys: object, files: TestFiles = {}, others: object = {}) {
  const file = JSON.stringify({ services: { meter: { image: "meter", ...keys } }, ...others });
  const result = converted({ "compose.yaml": file, ...files });
  const { metadata, spec } = result.template("meter");
  const pod = podResource.schema.parse(
    podObject("meter-x7", { ...spec, nodeName: "shed" }, { ...metadata, uid: "u-1" }),
  );
  const slice = { secret: (_: string, name: string) => result.find("Secret", name) } as SliceView;
  const place = { hostAddress: undefined, podAddress: undefined, allocatable: {} };
  const variables = buildEnvironment(pod, spec.containers[0], slice, place, []);
  const facts = { podAddress: undefined, boardAddress: undefined, listServices: () => [] };
  return { ...result, spec, variables, hostname: podHostname(changePodNames(pod, facts)) };
}

const global = { mode: "global", labels: { zone: "north" } };

it.each([
  ["meter-{{.Node.Hostname}}", "meter-shed"],
  ["{{ .Node.Hostname }}", "shed"],
  ["a {{- .Node.ID -}} b", "ashedb"],
  ["{{.Service.Name}}/{{.Node.Platform.OS}}", "home_meter/linux"],
  ["{{.Task.Name}}.{{.Task.ID}}.{{.Task.Slot}}", "meter-x7.u-1.shed"],
  ['{{index .Service.Labels "zone"}}-{{.Service.Labels.zone}}-{{index .Service.Labels "none"}}', "north-north-"],
  ['{{ index .Service.Labels "com.docker.stack.namespace" }}', "home"],
  ["$$(BRAMBLE_BOARD_NAME) $$$$ $${{.Node.Hostname}}$$", "$(BRAMBLE_BOARD_NAME) $$ $shed$"],
  ['{"id":{"board":"{{.Node.Hostname}}"}}', '{"id":{"board":"shed"}}'],
  ["{{ .Name }} on {{.Node.Hostname}}", "{{ .Name }} on shed"],
  ['{{`{{.Node.Hostname}}`}} {{"{{"}}', "{{.Node.Hostname}} {{"],
])("gives %s the value %s", (text, value) => {
  const { variables, notes } = run({ environment: { ID: text }, deploy: global });
  expect(variables.get("ID")).toBe(value);
  expect(notes).toEqual([]);
});

it.each([
  "Host(`{{ normalize .Name }}.example.com`)",
  '{{range .}}{{.Message}}{{"\\n"}}{{end}}',
  "{{ value_json.Node.Hostname | int }}",
  '{{"'.repeat(50_000),
])("leaves the braces of other programs alone: %#", (text) => {
  const { find, notes } = run({ environment: { FORMAT: text } });
  expect(find("Secret", "meter-environment").data).toEqual({ FORMAT: btoa(text) });
  expect(notes).toEqual([]);
});

it("keeps the rest of a secret value out of the workload", () => {
  const environment = { BROKER: "mqtt://{{.Node.Hostname}}:hunter2@broker" };
  const { variables, find } = run(
    { environment, env_file: "meter.env" },
    { "meter.env": "ID='se$(cret-{{.Node.ID}}'" },
  );
  expect([variables.get("BROKER"), variables.get("ID")]).toEqual(["mqtt://shed:hunter2@broker", "se$(cret-shed"]);
  expect(JSON.stringify(find("Deployment", "meter"))).not.toMatch(/hunter2|cret-/);
});

it("gives each service its own values for a shared anchor", () => {
  const { find } = converted(`services:
  a: {image: a, environment: &shared {NAME: "{{.Service.Name}}.{{.Task.Slot}}"}}
  b: {image: a, environment: *shared}`);
  expect(["a", "b"].map((app) => atob(find("Secret", `${app}-environment`).data.NAME))).toEqual([
    "home_a.1",
    "home_b.1",
  ]);
});

it.each([
  ["{{.Node.Hostname}}", "shed"],
  ["{{.Service.Name}}-{{ .Node.Hostname }}", "home_meter-shed"],
  [`${"a".repeat(62)}{{.Node.Hostname}}`, `${"a".repeat(62)}sh`],
])("gives the host name %s as %s", (hostname, expected) => {
  expect(run({ hostname, deploy: global })).toMatchObject({ hostname: expected, notes: [] });
});

it("does not warn of the board's own host name on the host network", () => {
  expect(run({ hostname: "{{.Node.Hostname}}", network_mode: "host", deploy: global }).notes).toEqual([]);
});

it("mounts each board's own folder", () => {
  const { spec, variables } = run({
    volumes: ["/mnt/nas/at-{{.Node.Hostname}}/logs:/{{.Service.Name}}"],
    deploy: global,
  });
  const [{ mountPath, subPathExpr }] = spec.containers[0].volumeMounts;
  expect([spec.volumes[0].hostPath.path, expandVariables(subPathExpr, variables), mountPath]).toEqual([
    "/mnt/nas",
    "at-shed/logs",
    "/home_meter",
  ]);
});

it.each([
  [{ environment: { A: "{{.Node.Platform.Architecture}}" } }, {}, "uname -m"],
  [{ environment: { A: '{{if eq .Task.Slot "1"}}first{{end}}' } }, {}, "in A, a template stays text"],
  [{ environment: { A: "{{.Node.Labels.room}}" } }, {}, "write a single field"],
  [{ environment: { A: "{{.Task.Slot}}" }, deploy: { replicas: 2 } }, {}, "replicas have no numbers"],
  [{ hostname: "a b{{.Node.Hostname}}" }, {}, "the pod's name: beside Swarm's templates"],
  [{ command: "meter --id {{.Node.Hostname}}" }, {}, "put it into a variable"],
  [{ volumes: ["./{{.Node.Hostname}}:/data"] }, {}, "only an absolute path"],
  [{ volumes: ["data:/data"] }, { volumes: { data: { name: "data-{{.Task.Slot}}" } } }, "a volume's name stays text"],
  [{ configs: ["a"] }, { configs: { a: { content: "x", template_driver: "golang" } } }, "Put them into variables"],
])("warns of %j, with the remedy", (keys, others, text) => {
  expect(run(keys, {}, others).notes).toContainEqual(expect.stringContaining(text));
});
