/** A site that Traefik protects must not be open here. */
import { expect, it } from "vitest";
import { readIngressSettings } from "#capabilities/ingress/contract/ingress-settings.ts";
import { readRoutePath } from "#capabilities/ingress/contract/route-path.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

const site = "routers.a.rule=Host(`a.example`)";
const users = "middlewares.users.basicauth.users=ann:b";

/** `traefik` has further keys of the project's own Traefik. */
function convert(labels: readonly string[], traefik: object = {}) {
  const a = { image: "a", expose: [80], labels: labels.map((label) => `traefik.http.${label}`) };
  const proxy = { image: "traefik:3", volumes: ["/var/run/docker.sock:/s"], ...traefik };
  const { all, notes } = converted(JSON.stringify({ services: { a, proxy } }));
  const ingresses = all
    .filter(({ kind }) => kind === "Ingress")
    .map(({ metadata, spec }) => ({ paths: spec.rules[0].http.paths, ...readIngressSettings(metadata) }));
  const protections = ingresses.map(({ unprotected, settings }) => {
    if (unprotected.length > 0) return "closed";
    return settings.access.password === undefined ? "open" : "password";
  });
  return { ingresses, protections, notes: notes.join("\n") };
}

it("serves the protected one of two routers with the same rule", () => {
  const outer = ["routers.b.rule=Host(`a.example`)", "routers.b.middlewares=users", users];
  expect(convert([site, "routers.a.entrypoints=lan", ...outer]).protections).toEqual(["password"]);
});

it("does not claim a status 503 for a plain router that a TLS router replaces", () => {
  const plain = ["routers.b.rule=Host(`a.example`)", "routers.b.middlewares=redirect@file"];
  const { protections, notes } = convert([...plain, site, "routers.a.tls=true"]);
  expect(protections).toEqual(["open"]);
  expect(notes).not.toContain("503");
});

it.each([
  ["Host(`a.example`) && (PathPrefix(`/admin`) || PathPrefix(`/api`))", "closed"],
  ["PathRegexp(`^/admin`)", "closed"],
  ["Host(`b.example`) && PathRegexp(`^/admin`)", "open"],
])("beside the protected rule %s, which gets no Ingress, leaves a site %s", (rule, protection) => {
  const { protections, notes } = convert([site, `routers.b.rule=${rule}`, "routers.b.middlewares=users", users]);
  expect(protections).toEqual([protection]);
  expect(notes.includes("answers 503, because the router b may protect it")).toBe(protection === "closed");
});

it("protects /admin.php with the prefix /admin", () => {
  const admin = ["routers.b.rule=Host(`a.example`) && PathPrefix(`/admin`)", "routers.b.middlewares=users", users];
  const { ingresses, protections } = convert([site, ...admin]);
  const paths = ingresses.map((each) => readRoutePath(each.paths[0], each.settings.usesPatterns));
  expect(paths[protections.indexOf("password")]).toMatchObject({ kind: "pattern", key: "/admin.*" });
  expect(paths[protections.indexOf("open")]).toMatchObject({ kind: "prefix", key: "" });
});

it.each([
  ["mtls@file", "closed"],
  ["default", "open"],
])("with the TLS options %s, leaves a site %s", (options, protection) => {
  expect(convert([site, `routers.a.tls.options=${options}`]).protections).toEqual([protection]);
});

it.each([
  [{ command: ["--entryPoints.websecure.http.middlewares=users@docker"] }, ["password"]],
  [{ command: "--entrypoints.websecure.http.middlewares sso@file" }, ["closed"]],
  [{ environment: ["TRAEFIK_ENTRYPOINTS_WEBSECURE_HTTP_MIDDLEWARES=sso@file"] }, ["closed"]],
  [{ command: ["--entrypoints.other.http.middlewares=sso@file"] }, ["open"]],
  [{ command: ["--providers.docker.exposedByDefault=false"] }, []],
])("follows Traefik's own setting %j", (traefik, protections) => {
  expect(convert([site, "routers.a.entrypoints=websecure", users], traefik).protections).toEqual(protections);
});

const staticYaml = "entryPoints: {web: {http: {middlewares: [users@file]}}}\nproviders: {file: {directory: /dynamic}}";
const staticToml =
  '[entryPoints.web.http]\nmiddlewares = ["users@file"]\n[providers.file]\nfilename = "/dynamic/a.yml"';
const dynamic = { "dynamic/a.yml": "http: {middlewares: {users: {basicAuth: {users: ['anna:hash']}}}}" };

it.each([
  ["a YAML file", "./t.yml:/etc/traefik/traefik.yml", { "t.yml": staticYaml, ...dynamic }, "basic"],
  ["a TOML file in a folder", "./conf:/etc/traefik", { "conf/traefik.toml": staticToml, ...dynamic }, "basic"],
  ["a file whose middleware is unknown", "./t.yml:/traefik.yml", { "t.yml": staticYaml }, "closed"],
  ["a broken file", "./t.yml:/traefik.yml", { "t.yml": "entryPoints: [" }, "closed"],
  [
    "a provided file that is broken, and may ask for client certificates",
    "./t.yml:/traefik.yml",
    { "t.yml": "providers: {file: {directory: /dynamic}}", "dynamic/a.yml": "tls: [" },
    "closed",
  ],
  ["a file on another machine", "/opt/traefik:/etc/traefik", {}, "closed"],
  ["a file without a middleware", "./t.yml:/traefik.yml", { "t.yml": "api: {}" }, "open"],
])("protects a site as Traefik's entry point does in %s", (_, mount, files, expected) => {
  const volumes = ["/var/run/docker.sock:/var/run/docker.sock", "./dynamic:/dynamic", mount];
  const web = { image: "web", expose: [80], labels: ["traefik.http.routers.a.rule=Host(`a.example`)"] };
  const compose = JSON.stringify({ services: { traefik: { image: "traefik:3", volumes }, web } });
  const ingress = converted({ "compose.yaml": compose, ...files }).all.find(({ kind }) => kind === "Ingress");
  const annotations = ingress.metadata.annotations ?? {};
  const isClosed = "traefik.ingress.kubernetes.io/router.middlewares" in annotations;
  expect(isClosed ? "closed" : (annotations["ingress.bramble.io/auth-type"] ?? "open")).toBe(expected);
});
