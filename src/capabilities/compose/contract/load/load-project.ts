/** Resolves a project to the model that `docker compose config` prints. */
import type { DecryptNow } from "#api-machinery/sops/file-decrypter.ts";
import { ComposeError, Notes } from "../notes.ts";
import { baseName, type ProjectFiles, parentFolder, relativePath, resolvePath } from "../project-files.ts";
import { Value } from "../value.ts";
import { type Loading, loadFiles, withEnvFiles } from "./load-files.ts";
import { FileReader } from "./read-file.ts";
import { checkSecretValues } from "./secret-values.ts";
import { chooseServices } from "./service-order.ts";
import { assignVariable, interpolateValues, parseEnvFile, type Variable, type Variables } from "./variables.ts";

export interface ProjectRequest {
  readonly files: ProjectFiles;
  /** Absolute paths. Later files override earlier ones; the first file's folder is the project folder. */
  readonly paths: readonly [string, ...string[]];
  /** Paths in messages are relative to this folder. */
  readonly workingFolder: string;
  /** Variables of the shell. They take precedence over those of `.env`. */
  readonly environment?: ((name: string) => string | undefined) | undefined;
  /** Variables from Secrets. They count as further lines of the project's `.env`, which then need not exist. */
  readonly secretVariables?: ReadonlyMap<string, string> | undefined;
  /** Without this, a file that SOPS has encrypted is refused. */
  readonly decrypt?: DecryptNow | undefined;
  /** Absolute paths of env files to use instead of `.env`. */
  readonly envFiles?: readonly string[] | undefined;
  readonly profiles?: readonly string[] | undefined;
  /** Overrides the project name in the files. */
  readonly name?: string | undefined;
  /** The name for a project that sets none; by default its folder's name. */
  readonly defaultName?: string | undefined;
  /** Whether nobody is there to correct the files. A value that lacks its quotes then gets a note, and no error. */
  readonly isUnattended?: boolean | undefined;
}

export interface Project {
  readonly name: string;
  readonly folder: string;
  readonly home: string;
  /** The project, with every key in its long form. */
  readonly model: Value;
  /** The services of the active profiles, in dependency order. */
  readonly services: readonly Value[];
  /** The names of the services whose profiles are not active. */
  readonly inactive: readonly string[];
  /** Those services as they are written. */
  readonly inactiveServices: readonly Value[];
  readonly variables: Variables;
  readonly reader: FileReader;
  readonly notes: Notes;
}

/** Reads and merges the project's files, and selects its active services. Throws `ComposeError`. */
export function loadProject(request: ProjectRequest): Project {
  const { files, workingFolder } = request;
  const [first] = request.paths;
  const notes = new Notes();
  const showPath = (path: string) => {
    const relative = relativePath(workingFolder, path);
    return relative.startsWith("../..") ? path : relative;
  };
  const reader = new FileReader(files, notes, showPath, request);
  const secrets = new Map<string, Variable>(
    Array.from(request.secretVariables ?? [], ([key, text]) => [key, { text, isSecret: true, isEncrypted: true }]),
  );
  const environment: Variables = (key) => {
    const text = request.environment?.(key);
    return text === undefined ? secrets.get(key) : { text, isSecret: true };
  };
  const start = new Value({ file: reader.shown(first), line: 1 }, "a Compose file", null);
  const folder = parentFolder(first);
  const paths = withOverrideFile(request.paths, reader, start);
  const outer = withEnvFiles(reader, environment, folder, request.envFiles ?? [], start.at);
  const name = chooseProjectName(request, paths, reader, outer, start);
  const variables: Variables = (key) =>
    key === "COMPOSE_PROJECT_NAME" ? { text: name } : (outer(key) ?? (key === "PWD" ? { text: folder } : undefined));
  const home = variables("HOME")?.text ?? resolvePath(folder, "home");
  const loading = { reader, variables, folder, home, notes, including: [] };
  const merged = loadFiles(paths, loading, start);
  merged.set("name", name);
  const profiles = request.profiles?.length ? request.profiles : (variables("COMPOSE_PROFILES")?.text ?? "").split(",");
  const all = [...(merged.get("services")?.map().values() ?? [])];
  const order = chooseServices(
    merged,
    profiles.map((profile) => profile.trim()),
    notes,
  );
  for (const service of order) completeService(service, merged, loading, secrets);
  // The copy marks all keys as unread, so that only keys that the converter reads count as used.
  const model = merged.copy();
  const services = order.map(({ key }) => model.getRequired("services").getRequired(key));
  const inactiveServices = all.filter((service) => !order.includes(service));
  const inactive = inactiveServices.map(({ key }) => key);
  return { name, folder, home, model, services, inactive, inactiveServices, variables, reader, notes };
}

/** Adds the override file to a single file with a default name, as `docker compose up` does. */
function withOverrideFile(paths: readonly [string, ...string[]], reader: FileReader, start: Value): readonly string[] {
  const [, stem] = /^(.*\/(?:docker-)?compose)\.ya?ml$/.exec(paths[0]) ?? [];
  if (stem === undefined || paths.length > 1) return paths;
  const override = [`${stem}.override.yml`, `${stem}.override.yaml`].find((path) => reader.stat(path, start.at));
  return override === undefined ? paths : [...paths, override];
}

function chooseProjectName(
  request: ProjectRequest,
  paths: readonly string[],
  reader: FileReader,
  variables: Variables,
  start: Value,
): string {
  const written = paths
    .flatMap((path) => reader.readDocuments(path, start.at).flatMap((file) => file.get("name") ?? []))
    .at(-1);
  if (written !== undefined) interpolateValues(written, variables, reader.notes);
  const chosen = request.name || variables("COMPOSE_PROJECT_NAME")?.text || written?.text() || request.defaultName;
  const name = (chosen || baseName(parentFolder(request.paths[0])))
    .normalize()
    .toLowerCase()
    .replaceAll(/[^a-z\d_-]/g, "")
    .replace(/^[_-]+/, "");
  if (name === "")
    throw new ComposeError(
      (written ?? start).at,
      "the project has no name of letters or digits: add a line such as `name: home`",
    );
  return name;
}

/** Adds defaults and the contents of `env_file`, and checks what the service refers to. */
function completeService(service: Value, model: Value, loading: Loading, secrets: ReadonlyMap<string, Variable>): void {
  const build = service.get("build");
  if (build === undefined && !service.get("image")?.text())
    throw service.error(`the service ${service.key} has neither image nor build: add one, or check the indentation`);
  if (build !== undefined) {
    if (build.get("context") === undefined) build.set("context", loading.folder);
    if (!(build.get("dockerfile") ?? build.get("dockerfile_inline"))) build.set("dockerfile", "Dockerfile");
    fillFromVariables(build.get("args"), loading.variables);
  }
  fillFromVariables(service.get("environment"), loading.variables);
  mergeKeyValueFiles(service, "env_file", "environment", loading, secrets);
  mergeKeyValueFiles(service, "label_file", "labels", loading, new Map());
  // This finds the lines of label_file. The other values have their notes already.
  checkSecretValues(service, undefined, ["services", service.key]);
  for (const label of service.get("labels")?.map().values() ?? []) label.data ??= "";
  const networks = service.get("networks");
  if (service.get("network_mode")?.text()) {
    if (networks?.map().size) throw networks.error("network_mode and networks exclude each other: remove one");
  } else if (!networks?.map().size) service.set("networks", { default: null });
  for (const secret of service.itemsAt("secrets"))
    if (secret.get("target") === undefined) secret.set("target", `/run/secrets/${secret.getRequired("source").text()}`);
  const named = (key: string) =>
    service.itemsAt(key).filter((item) => (item.get("type")?.text() ?? "volume") === "volume");
  const references = [
    ...[...(networks?.map() ?? [])]
      .filter(([name]) => name !== "default")
      .map(([name, at]) => ["networks", name, at] as const),
    ...["volumes", "secrets", "configs"].flatMap((key) =>
      named(key).map((at) => [key, at.get("source")?.text(), at] as const),
    ),
  ];
  for (const [section, name, at] of references)
    if (name && !model.get(section)?.map().has(name))
      throw at.error(
        `${name} is not declared: add it under the file's own key ${section}${section === "volumes" ? `, or write ./${name} for a folder` : ""}`,
      );
}

/** A name without a value gets the value of the variable with that name. */
function fillFromVariables(values: Value | undefined, variables: Variables): void {
  for (const [name, value] of values?.map() ?? []) {
    const variable = value.data === null ? variables(name) : undefined;
    if (variable !== undefined) assignVariable(value, variable);
  }
}

/** Adds the lines of the files under `key` to the mapping `target`. `secrets` are further lines of `.env`. */
function mergeKeyValueFiles(
  service: Value,
  key: string,
  target: string,
  { reader, variables, folder }: Loading,
  secrets: ReadonlyMap<string, Variable>,
): void {
  const own = service.get(target)?.map() ?? new Map<string, Value>();
  const values = new Map<string, Value>();
  const known: Variables = (name) => {
    const value = own.get(name) ?? values.get(name);
    return (
      variables(name) ??
      (value && { text: value.text(), isSecret: value.at.isSecret, isEncrypted: value.at.isEncrypted })
    );
  };
  for (const item of service.itemsAt(key)) {
    const long = item.isMap ? item : item.withData({ path: item });
    const path = long.getRequired("path").text();
    const added = path === resolvePath(folder, ".env") ? [...secrets] : [];
    const isOptional = long.get("required")?.asBoolean() === false || added.length > 0;
    const isRaw = long.get("format")?.text() === "raw";
    const file = { path, from: item.at, isRaw, hasLabels: target === "labels" };
    const lines = isOptional && reader.stat(path, item.at) === undefined ? [] : parseEnvFile(file, known, reader);
    for (const [name, variable] of [...lines, ...added]) {
      const value = item.withData(null, name);
      assignVariable(value, variable);
      values.set(name, value);
    }
  }
  service.map().delete(key);
  for (const value of values.values()) reader.count(value.weight, value.at);
  if (values.size > 0) service.set(target, new Value(service.at, target, new Map([...values, ...own])));
}
