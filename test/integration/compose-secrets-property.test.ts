/** Marked values in every key of the Compose specification: readers without the right to Secrets find only settings. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { ComposeError } from "#capabilities/compose/contract/notes.ts";
import { readEverything } from "#test/support/apiserver/read-everything.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { openSourceFleet, type SourceFleet } from "#test/support/source-fleet.ts";
import { testRandom } from "#test/support/test-random.ts";

const random = testRandom("the marked values of a Compose project");
const readText = (path: string) => readFileSync(join(import.meta.dirname, path), "utf8");

const allKeys = readText("../lab/compose-comparison/specification-keys.txt").match(/^\w\S*/gm) ?? [];
const manual = readText("../../docs/compose-keys.md").split("### Settings")[1]?.split("\nSo are")[0] ?? "";
const settings = Array.from(
  manual.matchAll(/`([\w*]+)`/g),
  ([, key = ""]) => new RegExp(`^${key.replace("*", ".*")}$`),
);

/** Whether the manual lists the key among the settings. */
function isSetting(key: string): boolean {
  const [top = "", , inner = "", innermost] = key.split(".");
  if (/\.(labels|content|environment)$/.test(key)) return false;
  const name = top === "services" ? inner : top;
  // The user and the folder of a hook are settings, as those of its service are.
  return settings.some((pattern) => pattern.test(/^p.*_st/.test(name) ? (innermost ?? "") : name));
}

/** The keys that must stand beside the tried one. */
const siblings: Readonly<Record<string, object>> = {
  "services.*": { image: "app" },
  "services.*.post_start": { command: "run" },
  "services.*.pre_stop": { command: "run" },
  "services.*.ports": { target: 80 },
  "services.*.volumes": { type: "volume", target: "/data" },
  "services.*.devices": { source: "/dev/null" },
  "services.*.secrets": { source: "shared" },
  "services.*.configs": { source: "shared" },
  "secrets.*": { file: "key.pem" },
};

/** Lists the ways to write `text` under the key: each level may be a list or a mapping. */
function listShapes(key: string, name: string, text: string, depth = 0): unknown[] {
  const words = key.split(".");
  if (depth === words.length) return [text, [text], [`a=${text}`], { a: text }, ["CMD", "check", text], `run ${text}`];
  const beside = key === "secrets.*.environment" ? {} : siblings[words.slice(0, depth).join(".")];
  const maps = listShapes(key, name, text, depth + 1).map((inner) => ({
    ...beside,
    [words[depth] === "*" ? name : (words[depth] ?? "")]: inner,
  }));
  return depth === 3 ? [...maps, ...maps.map((map) => [map])] : maps;
}

type Document = Record<string, object>;

const shared: Document = { secrets: { shared: { file: "key.pem" } }, configs: { shared: { file: "app.yaml" } } };

function mergeDocuments(documents: readonly Document[]): string {
  const merged: Document = {};
  for (const [key, value] of documents.flatMap((each) => Object.entries(each)))
    merged[key] = typeof value === "object" && !Array.isArray(value) ? { ...merged[key], ...value } : value;
  return JSON.stringify(merged);
}

/** Adds a service that uses the declaration. */
function withUser(document: Document, key: string, name: string): Document {
  const [section = ""] = key.split(".");
  if (section === "services") return document;
  const uses = /^(volumes|networks|secrets|configs)$/.test(section);
  const use = uses && { [section]: [section === "volumes" ? `${name}:/data` : name] };
  return { ...document, services: { [name]: { image: "app", ...use } } };
}

class Marks {
  /** The place of each marked value. */
  readonly #places = new Map<string, string>();

  create(place: string): string {
    const mark = `zq${1e9 + random.below(1e9)}`;
    this.#places.set(mark, place);
    return mark;
  }

  listPlacesIn(text: string): string[] {
    return [...new Set(text.match(/zq\d{10}/g))].flatMap((mark) => this.#places.get(mark) ?? []).sort();
  }
}

/** Tries each key alone. Returns a project with a random shape of each key that reaches an object, and all messages of the converter. */
function buildProject(marks: Marks) {
  const pick = <T>(items: readonly T[]) => items[random.below(items.length)];
  const files = {
    "key.pem": marks.create("a secret's file"),
    "app.yaml": `login: ${marks.create("a config's file")}`,
    "wg0.conf": `Key = ${marks.create("a read-only file")}`,
    "state.ini": marks.create("a writable file"),
    "site/a.txt": marks.create("a folder"),
    "more.env": `SMTP_PW=${marks.create("env_file")}\nodd[0]='${marks.create("env_file")}'\nA=x$${marks.create("env_file")}`,
  };
  const volumes = ["./wg0.conf:/a:ro", "./state.ini:/b", "./site:/c:ro"];
  const mounts = { image: "app", volumes, env_file: "more.env", secrets: ["shared"], configs: ["shared"] };
  const documents: Document[] = [shared, { services: { mounts } }];
  const ofSettings: Document[] = [];
  const variables: Record<string, string> = {};
  const messages: string[] = [];
  for (const [index, key] of allKeys.entries()) {
    const name = `s${index}`;
    const variable = `${pick(["A", "DB_LOGIN", "WEBHOOK", "x"])}_${index}`;
    const text = pick([`$${variable}`, `\${${variable}}`, `\${${variable}:-none}`, `\${NONE-$${variable}}`]) ?? "";
    const mark = marks.create(key);
    const env = `${variable}=${mark}`;
    // This key has the name of a variable.
    const shapes = listShapes(key, name, /^(secrets|configs)\.\*\.environment$/.test(key) ? variable : text);
    const accepted = shapes.flatMap((shape) => {
      const document = withUser(shape as Document, key, name);
      try {
        const { notes, all } = converted({ ...files, ".env": env, "compose.yaml": mergeDocuments([shared, document]) });
        messages.push(...notes, JSON.stringify(all.filter(({ kind }) => kind !== "Secret")));
        const values = all.flatMap(({ kind, data }) =>
          kind === "Secret" ? Object.values<string>(data).map(atob) : [],
        );
        return JSON.stringify([all, values]).includes(mark) ? [document] : [];
      } catch (thrown) {
        if (!(thrown instanceof ComposeError)) throw thrown;
        messages.push(thrown.message);
        return [];
      }
    });
    const document = pick(accepted);
    if (document === undefined || key === "name") continue;
    (isSetting(key) && key !== "services.*.image" ? ofSettings : documents).push(document);
    variables[variable] = mark;
  }
  const withSettings = mergeDocuments([...documents, ...ofSettings]);
  return { files: { ...files, "compose.yaml": mergeDocuments(documents) }, withSettings, variables, messages };
}

const marks = new Marks();
const project = buildProject(marks);
const listLeaks = (text: string) => marks.listPlacesIn(text).filter((place) => !isSetting(place));
const toEnvFile = (entries: readonly (readonly string[])[]) => entries.map((entry) => entry.join("=")).join("\n");

let fleet: SourceFleet;

beforeEach(async () => {
  fleet = await openSourceFleet();
  changeFiles(fleet.home, project.files);
});
afterEach(() => {
  fleet[Symbol.dispose]();
  vi.unstubAllEnvs();
});

async function applyBySource(): Promise<string> {
  // The server refuses some marked settings. A source goes on after that, unlike the command.
  changeFiles(fleet.home, {
    "compose.yaml": project.withSettings,
    ".env": toEnvFile(Object.entries(project.variables)),
  });
  await fleet.addSource({ folder: fleet.home });
  return fleet.round();
}

async function applyByCommand(): Promise<string> {
  const entries = Object.entries(project.variables);
  const inShell = entries.filter(() => random.below(2) === 0);
  changeFiles(fleet.home, { ".env": toEnvFile(entries.filter((entry) => !inShell.includes(entry))) });
  for (const [name, mark] of inShell) vi.stubEnv(name, mark);
  const connect = async () => connectionTo(fleet.api.api.asTransport(administrator));
  const { out, err } = await brambleCommand(`apply -n default -f ${fleet.home}`, { actions: { connect } });
  return out + err;
}

it("the converter shows only settings, however a key is written", () => {
  expect(listLeaks(project.messages.join())).toEqual([]);
});

it.each([
  ["a source", applyBySource],
  ["the command", applyByCommand],
])("%s shows only settings to view and to a telemetry reader", { timeout: 120_000 }, async (_, apply) => {
  const said = await apply();
  expect(listLeaks(said)).toEqual([]);
  for (const role of ["view", "bramble:telemetry-reader"]) {
    const visible = await readEverything(fleet.api, role);
    expect(listLeaks(visible), role).toEqual([]);
    expect(marks.listPlacesIn(visible), said).toContain("services.*.image");
  }
  const { items } = (await fleet.api.get("/api/v1/secrets")).body;
  const stored = items
    .filter(({ type }: { type: string }) => type === "Opaque")
    .flatMap(({ data }: { data: Record<string, string> }) => Object.values(data).map(atob));
  expect(marks.listPlacesIn(stored.join())).toEqual(
    expect.arrayContaining([
      ...["env_file", "a secret's file", "a config's file", "a read-only file", "a writable file", "a folder"],
      ...["command", "entrypoint", "environment", "healthcheck.test"].map((key) => `services.*.${key}`),
      ...["services.*.post_start.command", "services.*.pre_stop.environment"],
      ...["configs.*.content", "secrets.*.environment"],
    ]),
  );
});
