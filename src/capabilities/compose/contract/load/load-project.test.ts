/** The expected models are those that `docker compose config` prints. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the variables of Compose files
import { describe, expect, it } from "vitest";
import { loaded, type TestFiles } from "#test/support/capabilities/compose/contract/converted.ts";

const servicesOf = (...given: Parameters<typeof loaded>) =>
  JSON.parse(JSON.stringify(loaded(...given).model.toPlainData())).services;
const service = (lines: string) => `services:\n  a:\n    image: a\n    ${lines.replaceAll("\n", "\n    ")}\n`;

describe("variables", () => {
  const env = "SET=1\nEMPTY=\nexport QUOTED=\"a\\n$SET \\$SET\" # note\nSINGLE='$SET\nb'\nPLAIN=x#y #z\n";
  it.each([
    ["$SET ${SET} $$SET $ $1", "1 1 $SET $ $1"],
    ["${EMPTY:-d} ${EMPTY-d} ${NONE-d}", "d  d"],
    ["${SET:+r} ${EMPTY:+r} ${EMPTY+r}", "r  r"],
    ["${NONE:-${SET:-{x}}}!", "1!"],
    ["${SET:-${NONE:?unused}}", "1"],
    ["$QUOTED|$SINGLE|$PLAIN", "a\n1 $SET|$SET\nb|x#y"],
  ])("%s", (written, value) => {
    expect(servicesOf({ "compose.yaml": service(`environment: {V: '${written}'}`), ".env": env }).a.environment.V).toBe(
      value,
    );
  });

  it("come from the shell before .env, and reach a container from environment before env_file", () => {
    const files = {
      "compose.yaml": service(
        "env_file: [one.env, two.env, {path: no.env, required: false}]\nenvironment: [A=$V, V, UNSET]",
      ),
      ".env": "V=file",
      "one.env": "A=1\nB=1\nC=$V",
      "two.env": "B=2",
    };
    const environment = (name: string) => (name === "V" ? "shell" : undefined);
    expect(servicesOf(files, { environment }).a.environment).toEqual({
      A: "shell",
      B: "2",
      C: "shell",
      V: "shell",
      UNSET: null,
    });
  });
});

it("reads values as Docker Compose does, not as YAML 1.1", () => {
  const { a } = servicesOf(
    service(
      "ports:\n  - 22:22\n  - 127.0.0.1:70-71:80-81/udp\nenvironment: {A: yes, B: 010, C: 1.50}\ncommand: sh -c 'a \"b\"' c\\ d ''",
    ),
  );
  expect(a.ports).toMatchObject([
    { published: "22", target: 22 },
    { host_ip: "127.0.0.1", published: "70", target: 80, protocol: "udp" },
    { published: "71", target: 81 },
  ]);
  expect(a.environment).toEqual({ A: "yes", B: "8", C: "1.5" });
  expect(a.command).toEqual(["sh", "-c", 'a "b"', "c d", ""]);
});

it("merges anchors, extends, includes and the override file", () => {
  const services = servicesOf({
    "compose.yaml": `include: [more/compose.yaml]
x-usual: &usual {restart: always, image: usual}
services:
  a:
    image: own
    <<: *usual
    extends: {file: base/base.yaml, service: base}
    ports: ["80:80"]
    dns: 1.1.1.1
    cap_add: [A]`,
    "base/base.yaml":
      "services: {base: {command: [one], environment: [A=1, B=1], volumes: [./data:/data, ./log:/log]}}",
    "more/compose.yaml": "services: {b: {image: $IMAGE, volumes: [./b:/b]}}",
    "more/.env": "IMAGE=b",
    "compose.override.yaml":
      "services: {a: {command: two, environment: {B: 2}, ports: ['80:80', 81], volumes: [/log:/log], dns: !reset [], cap_add: !override [B]}}",
  });
  expect(services.a).toMatchObject({
    image: "own",
    restart: "always",
    command: ["two"],
    environment: { A: "1", B: "2" },
    cap_add: ["B"],
    ports: [{ target: 80 }, { target: 81 }],
    volumes: [{ source: "/srv/home/base/data" }, { source: "/log" }],
  });
  expect(services.a.dns).toBeUndefined();
  expect(services.b).toMatchObject({ image: "b", volumes: [{ source: "/srv/home/more/b" }] });
});

it("leaves out the services of other profiles", () => {
  const file = "services: {a: {image: a}, b: {image: b, profiles: [debug]}}";
  expect(Object.keys(servicesOf(file))).toEqual(["a"]);
  expect(Object.keys(servicesOf(file, { profiles: ["debug"] }))).toEqual(["a", "b"]);
  expect(Object.keys(servicesOf({ "compose.yaml": file, ".env": "COMPOSE_PROFILES=x,debug" }))).toEqual(["a", "b"]);
});

it("reads files as Windows saves them", () => {
  const files = { "compose.yaml": service("environment: [A=$A]\nvolumes:\n  - .\\data:/data"), ".env": "A=ü\nB=2\n" };
  for (const encoding of ["utf8", "utf16le"] as const) {
    const saved = Object.entries(files).map(([name, text]) => [
      name,
      Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`, encoding),
    ]);
    expect(servicesOf(Object.fromEntries(saved)).a).toMatchObject({
      environment: { A: "ü" },
      volumes: [{ source: "/srv/home/data" }],
    });
  }
});

const aliases = Array.from({ length: 12 }, (_, n) => `x-${n + 1}: &a${n + 1} [${Array(9).fill(`*a${n}`)}]`).join("\n");

const chain = (length: number, link: (n: number) => string) => Array.from({ length }, (_, n) => link(n));

/** A project in which each file includes the next. */
const including = (length: number, list: (next: string) => string): TestFiles => ({
  "compose.yaml": "include: [f0.yaml]",
  ...Object.fromEntries(Array.from({ length }, (_, n) => [`f${n}.yaml`, `include: ${list(`f${n + 1}.yaml`)}`])),
  [`f${length}.yaml`]: service(""),
});

it.each<[string | TestFiles, string | RegExp]>([
  [
    service("user: ${UID:?who runs it}"),
    "compose.yaml:4: the required variable UID has no value (who runs it): set it in .env",
  ],
  [service("user: ${UID"), "compose.yaml:4: ${UID is not a valid variable"],
  [
    `${service("depends_on: [b]")}  b: {image: b, depends_on: [a]}`,
    "compose.yaml:5: depends_on has a cycle, a → b → a",
  ],
  [service("depends_on: [b]"), "compose.yaml:4: a depends on b, which is no service"],
  [`${service("extends: b")}  b: {extends: a}`, "compose.yaml:4: extends has a cycle, a of compose.yaml → b of"],
  ["include: [compose.yaml]", "compose.yaml:1: include has a cycle"],
  ["# old\nweb:\n  image: a", "compose.yaml:2: this is version 1 of the Compose format"],
  [service("env_file: no.env"), "compose.yaml:4: no.env does not exist"],
  [{ "compose.yaml": service(""), ".env": "A=1\nB C=2" }, ".env:2: this line is not NAME=value"],
  [{ "compose.yaml": service(""), ".env": 'A="1\nB=2' }, '.env:1: the value of A lacks its closing "'],
  [
    { "compose.yaml": service(""), ".env": "A='1' # it's one\nB='it's two'" },
    ".env:2: the value of B goes on after its closing ': inside it, write \\'",
  ],
  [service("volumes: [data:/data]"), "compose.yaml:4: data is not declared"],
  [service("volumes: ['$NONE:/data']"), 'compose.yaml:4: the mount ":/data" is not SOURCE:TARGET'],
  [service("volumes: ['C:\\data:/data']"), "is a path of Windows"],
  [service("ports: [70000]"), 'compose.yaml:4: "70000" is not a port'],
  [service("ports: [1-2000]"), "more than 1024 ports"],
  [service("environment:\n  - A: 1"), "compose.yaml:5: an item of environment must be NAME=value"],
  [service("image: b"), 'compose.yaml:4: the key "image" must be unique'],
  ["services:\n  a: {restart: always}", "compose.yaml:2: the service a has neither image nor build"],
  [`x-0: &a0 [1]\n${aliases}`, /compose.yaml:\d+: the project has more than 200000 values/],
  [`x-a: ${"[".repeat(1_000)}`, "compose.yaml:1: nested too deep: the limit is 100 levels"],
  [
    `x-0: &a0 1\n${chain(200, (n) => `x-${n + 1}: &a${n + 1} [*a${n}]`).join("\n")}`,
    "nested too deep: the limit is 100",
  ],
  [including(20, (next) => `[${next}, ./${next}]`), "the project includes files more than 1000 times"],
  [including(70, (next) => `[${next}]`), "include is nested too deep: the limit is 64 levels"],
  [`services: {${chain(201, (n) => `s${n}: {extends: none}`)}}`, "compose.yaml:1: there are more than 200 services"],
])("refuses with file, line and cause: %#", (files, message) => {
  expect(() => loaded(files)).toThrow(message);
});

describe("a password without quotes", () => {
  const text = service("environment:\n  DB: !abcdefgh");

  it("is refused, or noted where nobody can correct it", () => {
    expect(() => loaded(text)).toThrow(/^compose.yaml:5: .*put it in quotes$/);
    expect(loaded(text, { isUnattended: true }).notes.sorted()).toMatchObject([{ file: "compose.yaml", line: 5 }]);
  });

  it("gets a note if .env cuts it at a #", () => {
    const { notes } = loaded({ "compose.yaml": service(""), ".env": "A_PASS=a # note\nB_PASS=b #1x" });
    expect(notes.sorted()).toMatchObject([
      { file: ".env", line: 2, text: expect.stringContaining("put it in quotes") },
    ]);
  });
});
