import { describe, expect, it } from "vitest";
import { readIngressSettings } from "#capabilities/ingress/contract/ingress-settings.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

const service = (lines: string) => `services:\n  a:\n    image: a\n    ${lines.replaceAll("\n", "\n    ")}\n`;

it.each([
  ["ulimits: {nofile: 4096}", { ulimits: [{ name: "nofile", soft: 4096, hard: 4096 }] }, false],
  ["ulimits: {memlock: -1}", { ulimits: [{ name: "memlock", soft: -1, hard: -1 }] }, true],
  ["deploy: {resources: {limits: {pids: 9}}}", { pidsMax: 9 }, false],
  ["logging: {options: {max-size: 1k, max-file: 3}}", { logBytesMax: 3072 }, false],
  ["group_add: [render, video]", { groups: ["render"] }, false],
  ["environment: [UNSET, EMPTY=]", { unsetVariables: ["UNSET"] }, false],
  ["mem_limit: 1m\nmemswap_limit: 2m", { memoryAndSwapBytes: 2 << 20 }, true],
  ["uts: host\nruntime: nvidia", { hostNamespaces: ["uts"], runtime: "nvidia" }, true],
])("passes %j to the engine, and shows privileges to Pod Security", (lines, settings, isPrivileged) => {
  const { template, notes } = converted(service(lines));
  expect(notes).toEqual([]);
  expect(JSON.parse(template("a").metadata.annotations["engine.bramble.io/a"])).toEqual(settings);
  expect(template("a").spec.volumes?.[0].hostPath).toEqual(isPrivileged ? { path: "/dev" } : undefined);
});

it("gives the other services Docker's CPU shares if one has its own", () => {
  const { template } = converted("services: {a: {image: a, cpu_shares: 512}, b: {image: a, cpu_quota: 50000}}");
  expect(template("b").metadata.annotations["engine.bramble.io/b"]).toBe('{"cpuShares":1024}');
  expect(template("b").spec.containers[0].resources.limits).toEqual({ cpu: "500m" });
});

it.each([
  ["ulimits: {files: 1}", "there is no ulimit files"],
  ["ulimits: {nofile: {soft: 2, hard: 1}}", "the soft limit of nofile is above its hard limit"],
  ["device_cgroup_rules: [/dev/fuse]", '"/dev/fuse" is not a device rule'],
  ["memswap_limit: 1g", "memswap_limit counts memory and swap together"],
  ["oom_score_adj: 2000", 'oom_score_adj is "2000": write a number from -1000 to 1000'],
])("refuses %j with its line", (lines, message) => {
  expect(() => converted(service(lines))).toThrow(`compose.yaml:4: ${message}`);
});

it("passes on the options of a volume of the type tmpfs", () => {
  const volumes = "volumes: {v: {driver_opts: {type: tmpfs, device: tmpfs, o: 'size=1m,uid=5'}}}";
  const { metadata, spec } = converted(service("volumes: [v:/v]") + volumes).template("a");
  expect(metadata.annotations["bramble.io/tmpfs-options"]).toBe('{"v":["noexec","exec","uid=5"]}');
  expect(spec.volumes).toEqual([{ name: "v", emptyDir: { medium: "Memory", sizeLimit: "1Mi" } }]);
});

it("refuses a mounted file of more than 8 MB", () => {
  const files = { "compose.yaml": service("volumes: [./big:/big]"), big: new Uint8Array(8_000_001) };
  expect(() => converted(files)).toThrow("compose.yaml:4: big is larger than 8 MB");
});

it("gives a writable file from git to the service's user", () => {
  const { template } = converted({ "compose.yaml": service("user: '33'\nvolumes: [./etc/a:/a]"), "etc/a": "" });
  expect(template("a").metadata.annotations["bramble.io/file-access"]).toBe('{"etc-a":{"owner":"33:33"}}');
  expect(template("a").spec.containers[0].volumeMounts).toEqual([
    { name: "folder-etc", mountPath: "/a", subPath: "a" },
  ]);
});

it.each([
  service("post_start: [{command: a, privileged: false}]"),
  `${service("networks: [n]")}networks: {n: {enable_ipv4: true}}`,
  `${service("security_opt: [label:disable]\nuserns_mode: host\nattach: false")}volumes: {unused: }`,
  `${service("volumes: [{type: volume, source: v, target: /v, volume: {labels: {a: b}}}]")}volumes: {v: {labels: [a]}}`,
  service("volumes: [/dev/net/tun:/dev/net/tun]\nlabels: [traefik.enable=false, traefik.port=80]"),
])("does not warn of what is the same with Docker: %#", (file) => {
  expect(converted(file).notes).toEqual([]);
});

it("advises only a profile if no service is active", () => {
  expect(converted(service("profiles: [other]")).notes).toEqual([expect.stringContaining("choose its profile other")]);
});

describe("a Traefik router", () => {
  const convert = (...labels: string[]) => {
    const all = ["routers.a.rule=Host(`a.example`) && PathPrefix(`/x`)", ...labels];
    const result = converted(
      service(`expose: [80]\nlabels: ${JSON.stringify(all.map((each) => `traefik.http.${each}`))}`),
    );
    const { metadata, spec } = result.find("Ingress", "a");
    return { ...result, spec, ...readIngressSettings(metadata) };
  };

  it("gets its certificate from the issuer with the resolver's name", () => {
    const { spec, settings, notes } = convert("routers.a.tls.certresolver=letsEncrypt");
    expect(notes).toEqual([]);
    expect(spec.tls).toEqual([{ hosts: ["a.example"], secretName: "a-tls" }]);
    expect(settings).toMatchObject({ certificateIssuer: "letsencrypt", redirect: "always" });
  });

  it("also serves HTTP if a plain router has the same rule", () => {
    const plain = "routers.b.rule=Host(`a.example`) && PathPrefix(`/x`)";
    expect(convert("routers.a.tls=true", plain).settings.redirect).toBe("never");
    const redirect = ["routers.b.middlewares=up", "middlewares.up.redirectscheme.scheme=https"];
    expect(convert("routers.a.tls=true", plain, ...redirect)).toMatchObject({
      notes: [],
      settings: { redirect: "always" },
    });
  });

  it("keeps its password, allowlist and stripped prefix", () => {
    const { settings, unprotected, ignored, notes, spec, find } = convert(
      "routers.a.middlewares=users@docker,lan,strip",
      "middlewares.users.basicauth.users=ann:$$apr1$$a,bo:b",
      "middlewares.lan.ipallowlist.sourcerange=10.0.0.0/8, 192.168.1.0/24",
      "middlewares.strip.stripprefix.prefixes=/x",
    );
    expect([...notes, ...unprotected, ...ignored]).toEqual([]);
    expect(settings.access).toMatchObject({ allowedSources: { length: 2 }, password: { secretName: "a-users" } });
    expect(atob(find("Secret", "a-users").data.auth)).toBe("ann:$apr1$a\nbo:b");
    expect([spec.rules[0].http.paths[0].path, settings.rewriteTarget]).toEqual(["/x(/|$)(.*)", "/$2"]);
  });

  it.each([
    [["middlewares.two.ipallowlist.sourcerange=10.1.0.0/16"]],
    [["middlewares.two.basicauth.users=a:b", "middlewares.two.basicauth.usersfile=/users"]],
  ])("is closed if a protection cannot be converted completely: %j", (labels) => {
    const first = ["routers.a.middlewares=one,two", "middlewares.one.ipallowlist.sourcerange=10.0.0.0/8"];
    expect(convert(...first, ...labels).unprotected).toHaveLength(1);
  });
});
