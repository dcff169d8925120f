/** Files that were written for Flux, Argo CD, Helm and Watchtower, in a ManifestSource. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { foreignInstructions, instructionEffects } from "#api/rules/manifests/foreign-instructions.ts";
import { readUpdateSettings } from "#capabilities/updates/contract/update-settings.ts";
import { changeFiles, type FileChanges } from "#test/support/git-server.ts";
import { configMap, mergePatch, openSourceFleet, type SourceFleet, sourcesPath } from "#test/support/source-fleet.ts";

let fleet: SourceFleet;

beforeEach(async () => {
  fleet = await openSourceFleet();
  await fleet.addSource({ folder: fleet.home });
  changeFiles(fleet.home, { "a.yaml": configMap("a") });
});
afterEach(() => fleet[Symbol.dispose]());

function save(changes: FileChanges): Promise<string> {
  changeFiles(fleet.home, changes);
  return fleet.round();
}

const flux = "kustomize.toolkit.fluxcd.io";
const core = "/api/v1/namespaces/default";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const read = async (path: string) => (await fleet.api.get(path)).body;
const variable = (inner: string) => `\${${inner}}`;
const manifest = (apiVersion: string, kind: string, annotations: object, fields: object) =>
  JSON.stringify({ apiVersion, kind, metadata: { name: "b", annotations }, ...fields });
const marked = (annotations: object, value = "1") => manifest("v1", "ConfigMap", annotations, { data: { value } });

it("has every instruction in the manual", () => {
  const page = readFileSync(join(import.meta.dirname, "../../docs/other-tools.md"), "utf8");
  const byOutcome = Map.groupBy(
    foreignInstructions,
    ({ effect, report }) => `${instructionEffects[effect]}${report ? `; ${report}` : ""}`,
  );
  const rows = Array.from(byOutcome, ([outcome, instructions]) => {
    const shown = instructions.map(({ key, values }) =>
      values === undefined ? `\`${key}\`` : `\`${key}\`: \`${values.join("`, `")}\``,
    );
    return `| ${shown.join("; ")} | ${outcome} |`;
  });
  expect(page.match(/^\| `.*/gm)).toEqual(rows);
});

describe("an instruction", () => {
  it.each([
    [`${flux}/prune`, "disabled", "1"],
    ["argocd.argoproj.io/sync-options", "Validate=false, Prune=false", "1"],
    ["helm.sh/resource-policy", "keep", "1"],
    [`${flux}/prune`, "enabled", undefined],
  ])("%s: %s decides about pruning", async (key, value, left) => {
    await save({ "b.yaml": marked({ [key]: value }) });
    await save({ "b.yaml": null });
    expect((await fleet.values())["b"]).toBe(left);
  });

  it("lets an object be created, but not changed", async () => {
    await save({ "b.yaml": marked({ [`${flux}/ssa`]: "IfNotPresent" }) });
    expect(await save({ "b.yaml": marked({ [`${flux}/ssa`]: "IfNotPresent" }, "2") })).toMatch(/2 objects$/);
    expect(await fleet.values()).toEqual({ a: "1", b: "1" });
  });

  it("on the live object keeps a change by hand", async () => {
    await fleet.round();
    const patch = { metadata: { labels: { [`${flux}/reconcile`]: "disabled" } }, data: { value: "2" } };
    await fleet.api.send("PATCH", `${core}/configmaps/a`, patch, mergePatch);
    expect(await fleet.round()).toContain("ConfigMap a: on the object in the fleet, Flux's");
    expect(await fleet.values()).toEqual({ a: "2" });
  });

  it("keeps a hook for deletions from running, and reports another", async () => {
    expect(await save({ "b.yaml": marked({ "helm.sh/hook": "pre-delete" }) })).toContain("not applied by a source");
    expect(await fleet.values()).toEqual({ a: "1" });
    expect(await save({ "b.yaml": marked({ "helm.sh/hook": "pre-install,pre-delete" }) })).toContain("is not obeyed");
    expect(await fleet.values()).toEqual({ a: "1", b: "1" });
  });

  it("quotes a name in the command that it advises", async () => {
    const binding = (role: string) =>
      JSON.stringify({
        apiVersion: "rbac.authorization.k8s.io/v1",
        kind: "RoleBinding",
        metadata: { name: "a;echo b" },
        roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role },
      });
    await save({ "b.yaml": binding("view") });
    expect(await save({ "b.yaml": binding("edit") })).toContain("`bramble delete rolebinding 'a;echo b' -n default`");
  });

  it("replaces a changed Job, but only by a valid one", async () => {
    const job = (image: string, annotations: object, name = "main") =>
      manifest("batch/v1", "Job", annotations, {
        spec: { template: { spec: { restartPolicy: "Never", containers: [{ name, image }] } } },
      });
    const image = async () =>
      (await read("/apis/batch/v1/namespaces/default/jobs/b")).spec.template.spec.containers[0].image;
    const force = { [`${flux}/force`]: "enabled" };
    await save({ "b.yaml": job("app:1", {}) });
    expect(await save({ "b.yaml": job("app:2", {}) })).toContain(
      "Job b: spec.template cannot be changed: delete the Job with `bramble delete job b -n default`",
    );
    expect(await save({ "b.yaml": job("app:2", force, "No Name") })).toMatch(/^Refused/);
    expect(await image()).toBe("app:1");
    expect(await save({ "b.yaml": job("app:2", force) })).toMatch(/^Synced/);
    expect(await image()).toBe("app:2");
  });

  it.each([
    ["enable=false", undefined],
    ["monitor-only=true", "notify"],
    ["lifecycle.pre-update=/dump.sh", "notify"],
    ["enable=true", "minor"],
  ])("of Watchtower, %s, limits the namespace's updates", async (label, mode) => {
    await save({
      "shop/compose.yaml": `services:\n  db:\n    image: db:1\n    restart: always\n    labels: [com.centurylinklabs.watchtower.${label}]\n`,
    });
    const { metadata, spec } = await read(`${deployments}/db`);
    const minor = { annotations: { "bramble.io/updates": "minor" } };
    expect(readUpdateSettings([metadata, spec.template.metadata, minor])?.mode).toBe(mode);
    expect(readUpdateSettings([minor, spec.template.metadata, undefined])?.mode).toBe("minor");
  });
});

describe("Flux's variables", () => {
  const stringData = { DB_PASSWORD: "12345", COUNT: "2", HOST: "farm.example", WRONG: 'top "secret"' };
  const turnOn = () => fleet.change({ spec: { replaceVariables: true } });

  beforeEach(async () => {
    await fleet.create(`${core}/secrets`, { metadata: { name: "variables" }, stringData });
    await fleet.change({ spec: { variablesFrom: [{ secretName: "variables" }] } });
  });

  it("stay text with a note, until the source asks for them", async () => {
    const secret = manifest("v1", "Secret", {}, { stringData: { password: variable("DB_PASSWORD") } });
    const password = async () => atob((await read(`${core}/secrets/b`)).data.password);
    expect(await save({ "b.yaml": secret })).toMatch(/^Synced: .*DB_PASSWORD. stays .* spec.replaceVariables/);
    expect(await password()).toBe(variable("DB_PASSWORD"));
    await turnOn();
    expect(await fleet.round()).toMatch(/^Synced: .*2 objects$/);
    expect(await password()).toBe("12345");
  });

  it("have defaults, escapes and an opt-out", async () => {
    await turnOn();
    const text = `${variable("NONE:=x")} ${variable("HOST/./-")} ${variable("HOST:0:4")} $${variable("HOST")} $HOST`;
    await save({ "b.yaml": marked({}, text) });
    expect((await fleet.values())["b"]).toBe(`x farm-example farm ${variable("HOST")} $HOST`);
    await save({ "b.yaml": marked({ [`${flux}/substitute`]: "disabled" }, text) });
    expect((await fleet.values())["b"]).toBe(text);
  });

  it("are numbers only where a number is wanted", async () => {
    await turnOn();
    const count = variable("COUNT");
    const labels = { app: count };
    const containers = [{ name: "main", image: "app:1", args: [count], env: [{ name: "N", value: count }] }];
    const spec = {
      replicas: count,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers } },
    };
    expect(await save({ "b.yaml": manifest("apps/v1", "Deployment", {}, { spec }) })).toMatch(/^Synced/);
    expect((await read(`${deployments}/b`)).spec).toMatchObject({
      replicas: 2,
      template: { spec: { containers: [{ args: ["2"], env: [{ value: "2" }] }] } },
    });
  });

  it("in a name stay out of the status and the events, and their object is still pruned", async () => {
    const name = `${variable("HOST/./-")}-tls`;
    const listSecrets = async () =>
      (await read(`${core}/secrets`)).items.map(({ metadata }: { metadata: { name: string } }) => metadata.name);
    const secret = JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata: { name } });
    expect(await save({ "b.yaml": secret })).toMatch(/^Refused: .*spec.replaceVariables is true/);
    await turnOn();
    expect(await fleet.round()).toMatch(/^Synced/);
    expect(await listSecrets()).toEqual(["farm-example-tls", "variables"]);
    await fleet.api.send("PATCH", `${core}/secrets/variables`, { stringData: { HOST: "barn.example" } }, mergePatch);
    expect(await fleet.round()).toMatch(/^Synced: .*2 objects$/);
    expect(await listSecrets()).toEqual(["barn-example-tls", "variables"]);
    const status = JSON.stringify(await read(sourcesPath));
    expect(status).toContain(name);
    await save({ "b.yaml": null });
    expect(await listSecrets()).toEqual(["variables"]);
    expect(`${status} ${await fleet.events()}`).not.toContain("-example");
  });

  it("refuse only their object, and show no value", async () => {
    await turnOn();
    expect(await save({ "b.yaml": marked({}, variable("NONE")) })).toContain("the variable NONE has no value");
    expect(await fleet.values()).toEqual({ a: "1" });
    const spec = { type: variable("WRONG"), ports: [{ port: 80 }] };
    const said = await save({ "b.yaml": manifest("v1", "Service", {}, { spec }) });
    expect(said).toMatch(/^Refused: .*spec\.type/);
    expect(`${said} ${await fleet.events()}`).not.toContain("secret");
  });
});

it.each([
  ["helm.toolkit.fluxcd.io/v2", "HelmRelease", "`helm template`"],
  ["helm.cattle.io/v1", "HelmChart", "`helm template`"],
  ["gateway.networking.k8s.io/v1", "HTTPRoute", "write an Ingress"],
  ["traefik.io/v1alpha1", "IngressRoute", "write an Ingress"],
])("names what to write instead of %s %s", async (apiVersion, kind, remedy) => {
  expect(await save({ "b.yaml": manifest(apiVersion, kind, {}, { spec: {} }) })).toContain(remedy);
});
