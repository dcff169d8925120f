/** Reads Compose files with their variables, `include` and `extends`, and merges them into one model. */
import { tooDeepMessage } from "#lib/nesting.ts";
import type { Place } from "../notes.ts";
import { parentFolder, resolvePath } from "../project-files.ts";
import type { Value } from "../value.ts";
import { asList, type FileContext, resolveHostPath, toLongForm } from "./long-form.ts";
import { mergeOverride } from "./merge.ts";
import type { FileReader } from "./read-file.ts";
import { checkSecretValues } from "./secret-values.ts";
import { interpolateValues, parseEnvFile, type Variable, type Variables } from "./variables.ts";

export interface Loading extends FileContext {
  readonly variables: Variables;
  /** The files that include this one. */
  readonly including: readonly string[];
}

const sections = ["services", "volumes", "networks", "secrets", "configs", "models"];
const topKeys = [...sections, "name", "version", "include"];
const chainMax = 64;
const servicesMax = 200;

/** Adds the variables of the env files to `outer`. Without env files, uses the folder's `.env` if it exists. */
export function withEnvFiles(
  reader: FileReader,
  outer: Variables,
  folder: string,
  named: readonly string[],
  from: Place,
): Variables {
  const usual = resolvePath(folder, ".env");
  const type = named.length === 0 ? reader.stat(usual, from)?.type : undefined;
  if (type === "folder" || type === "other") {
    const what = type === "folder" ? "a folder" : "a pipe or a device";
    const text = `${reader.shown(usual)} is ${what}, so no variables are read from it: if you need some, save them in a file`;
    // Python's virtual environments often have this name.
    reader.notes.add(from, text, { isAdvice: type === "folder" });
  }
  const paths = type === "file" ? [usual] : named;
  const values = new Map<string, Variable>();
  const variables: Variables = (name) => outer(name) ?? values.get(name);
  for (const path of paths)
    for (const [name, value] of parseEnvFile({ path, from }, variables, reader)) values.set(name, value);
  return variables;
}

export function loadFiles(paths: readonly string[], loading: Loading, from: Value): Value {
  let model = from.withData({});
  for (const path of paths) {
    for (const document of readDocuments(path, loading, from.at)) {
      const services = document.get("services")?.map() ?? new Map<string, Value>();
      const extended = [...services.values()].map((service) => resolveExtends(service, services, path, loading, []));
      for (const service of extended) services.set(service.key, service);
      for (const include of document.itemsAt("include"))
        model = mergeInclude(model, include, { ...loading, including: [...loading.including, path] });
      document.map().delete("include");
      model = mergeOverride(model, document);
      refuseTooManyServices(model);
    }
  }
  return model;
}

function readDocuments(path: string, loading: Loading, from: Place): Value[] {
  return loading.reader.readDocuments(path, from).map((document) => {
    refuseUnknownKeys(document);
    refuseTooManyServices(document);
    interpolateValues(document, loading.variables, loading.notes);
    checkSecretValues(document, loading.notes);
    loading.reader.count(document.weight, document.at);
    for (const service of document.get("services")?.map().values() ?? []) toLongForm(service, loading);
    for (const source of ["secrets", "configs"].flatMap((key) => [...(document.get(key)?.map().values() ?? [])])) {
      const file = source.get("file");
      if (file !== undefined) file.data = resolveHostPath(loading, file);
    }
    return document;
  });
}

function refuseTooManyServices(model: Value): void {
  if ((model.get("services")?.map().size ?? 0) > servicesMax)
    throw model.error(`there are more than ${servicesMax} services: split the project`);
}

function refuseUnknownKeys(document: Value): void {
  for (const [key, value] of document.map()) {
    if (topKeys.includes(key) || key.startsWith("x-")) continue;
    const isService = value.isMap && (value.map().has("image") || value.map().has("build"));
    if (!isService)
      throw value.error(
        `${key} is not a key of a Compose file: check its spelling and indentation, or call it x-${key}`,
      );
    throw value.error(
      document.map().has("services")
        ? `the service ${key} is at the top level, not under services: indent it`
        : "this is version 1 of the Compose format, which Docker Compose no longer reads either: put the services under a line `services:`",
    );
  }
}

/** Merges a service with the one that it extends. `chain` lists the services visited so far, to detect cycles. */
function resolveExtends(
  service: Value,
  services: ReadonlyMap<string, Value>,
  path: string,
  loading: Loading,
  chain: readonly string[],
): Value {
  const base = service.get("extends");
  if (base === undefined) return service;
  const self = `${service.key} of ${loading.reader.shown(path)}`;
  if (chain.includes(self))
    throw base.error(`extends has a cycle, ${[...chain, self].join(" → ")}: remove one of them`);
  if (chain.length > chainMax) throw base.error(`extends is ${tooDeepMessage(chainMax)}`);
  const name = (base.isMap ? base.getRequired("service") : base).text();
  const file = base.isMap ? base.get("file") : undefined;
  const basePath = file === undefined ? path : resolveHostPath(loading, file);
  const baseLoading = file === undefined ? loading : { ...loading, folder: parentFolder(basePath) };
  const others =
    file === undefined ? services : readDocuments(basePath, baseLoading, base.at)[0]?.get("services")?.map();
  const found = others?.get(name);
  if (others === undefined || found === undefined)
    throw base.error(`${loading.reader.shown(basePath)} has no service ${name} to extend: correct the name`);
  const inherited = resolveExtends(found, others, basePath, baseLoading, [...chain, self]).copy();
  loading.reader.count(inherited.weight, base.at);
  const build = inherited.get("build");
  if (build !== undefined && build.get("context") === undefined) build.set("context", baseLoading.folder);
  const own = service.copy();
  own.data = mergeOverride(inherited, service).data;
  own.map().delete("extends");
  return own;
}

function mergeInclude(model: Value, include: Value, loading: Loading): Value {
  const long = include.isMap ? include : include.withData({ path: include });
  const absolutePaths = (value: Value | undefined) =>
    (value ? asList(value).items() : []).map((each) => resolveHostPath(loading, each));
  const paths = absolutePaths(long.getRequired("path"));
  if (paths.some((path) => loading.including.includes(path)))
    throw include.error(
      `include has a cycle, ${[...loading.including, ...paths].map(loading.reader.shown).join(" → ")}: remove one of them`,
    );
  if (loading.including.length > chainMax) throw include.error(`include is ${tooDeepMessage(chainMax)}`);
  loading.reader.countIncludes(paths.length, include.at);
  const [folder = parentFolder(paths[0] ?? "/")] = absolutePaths(long.get("project_directory"));
  const variables = withEnvFiles(
    loading.reader,
    loading.variables,
    folder,
    absolutePaths(long.get("env_file")),
    include.at,
  );
  const included = loadFiles(paths, { ...loading, folder, variables }, include);
  included.map().delete("name");
  return mergeOverride(model, included);
}
