/**
 * The files and settings with which a project was applied, so that the dashboard can convert it again after an edit. They
 * may hold passwords, so they are kept in a Secret.
 */

import { z } from "zod";
import { base64OfText, textOfBase64 } from "#api/meta/base64.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { ownValue } from "#lib/own-value.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { keptSecretType, nameKeptSecret } from "./annotations.ts";
import type { ConvertOptions } from "./convert/conversion.ts";
import type { ProjectRequest } from "./load/load-project.ts";
import { type ProjectFiles, parentFolder, resolvePath } from "./project-files.ts";

/** The type of a Secret cannot be changed. So an apply fails instead of overwriting another Secret of that name. */
export const mainKey = "compose.yaml";
export const inputsKey = "inputs.json";
/** Beside the Compose file's 250 kB, this fits into a Secret. */
const inputsLengthMax = 500_000;

const statSchema = z.object({
  type: z.enum(["file", "folder", "other"]),
  size: z.number(),
  access: z.object({ mode: z.number(), owner: z.string().optional() }).optional(),
});
const inputsSchema = z.object({
  request: z.object({
    name: z.string().optional(),
    defaultName: z.string().optional(),
    paths: z.tuple([z.string()], z.string()),
    envFiles: z.array(z.string()).optional(),
    profiles: z.array(z.string()).optional(),
  }),
  options: z.object({
    file: z.string().optional(),
    board: z.string().optional(),
    isOnBoard: z.boolean().default(false),
  }),
  builds: z.record(z.string(), z.string()),
  /** The variables of the shell that the files use. */
  variables: z.record(z.string(), z.string()),
  stats: z.record(z.string(), statSchema),
  lists: z.record(z.string(), z.array(z.string())),
  /** The files' contents in base64, as they are on the disk. An encrypted file stays encrypted. */
  contents: z.record(z.string(), z.string()),
});
const secretSchema = z.object({
  type: z.literal(keptSecretType),
  data: z.object({ [mainKey]: z.string(), [inputsKey]: z.string().optional() }),
});

/** Records the files and variables that the loader and the converter read. */
export class InputRecorder {
  /** The request to load the project with. */
  readonly request: ProjectRequest;
  readonly #variables = new Map<string, string | undefined>();
  readonly #stats = new Map<string, ReturnType<ProjectFiles["stat"]>>();
  readonly #lists = new Map<string, readonly string[]>();
  readonly #contents = new Map<string, Uint8Array>();

  constructor(request: ProjectRequest) {
    const { files, environment = () => undefined } = request;
    this.request = {
      ...request,
      environment: recordResults(this.#variables, environment),
      files: {
        stat: recordResults(this.#stats, (path) => files.stat(path)),
        list: recordResults(this.#lists, (path) => files.list(path)),
        read: recordResults(this.#contents, (path) => files.read(path)),
      },
    };
  }

  /** Builds the Secret for a converted project. If its other files are too large, only the Compose file is kept. */
  buildSecret(project: { readonly namespace: string; readonly key: string }, options: ConvertOptions): PlainObject {
    const { name, defaultName, paths, envFiles, profiles } = this.request;
    const { file, board, isOnBoard, builds = [] } = options;
    const others = [...this.#contents].filter(([path]) => path !== paths[0]);
    const inputs = JSON.stringify({
      request: { name, defaultName, paths, envFiles, profiles },
      options: { file, board, isOnBoard },
      builds: Object.fromEntries(builds),
      variables: Object.fromEntries(this.#variables),
      stats: Object.fromEntries(this.#stats),
      lists: Object.fromEntries(this.#lists),
      contents: Object.fromEntries(others.map(([path, bytes]) => [path, bytes.toBase64()])),
    });
    const data = {
      [mainKey]: (this.#contents.get(paths[0]) ?? new Uint8Array()).toBase64(),
      ...(inputs.length <= inputsLengthMax && { [inputsKey]: base64OfText(inputs) }),
    };
    const metadata = { name: nameKeptSecret(project.key), namespace: project.namespace };
    return { apiVersion: "v1", kind: "Secret", metadata, type: keptSecretType, data };
  }
}

function recordResults<T>(results: Map<string, T>, look: (key: string) => T): (key: string) => T {
  return (key) => {
    const result = look(key);
    results.set(key, result);
    return result;
  };
}

export interface ProjectInputs {
  readonly request: ProjectRequest;
  readonly options: ConvertOptions;
  /** The files that were decrypted with the keys of this machine. */
  readonly decrypted?: readonly string[];
}

export interface KeptProject {
  readonly main: Uint8Array;
  /** Returns the inputs with another Compose file, and other files `beside` it; undefined if they were not kept. */
  withMain(bytes: Uint8Array, beside?: ReadonlyMap<string, Uint8Array>): ProjectInputs | undefined;
}

/** Reads a project from its Secret; undefined if the object is something else. */
export function readKeptProject(secret: unknown): KeptProject | undefined {
  const data = secretSchema.safeParse(secret).data?.data;
  if (data === undefined) return undefined;
  const inputs = jsonAs(inputsSchema, textOfBase64(data[inputsKey] ?? ""));
  return {
    main: Uint8Array.fromBase64(data[mainKey]),
    withMain: (bytes, beside = new Map()) => inputs && restoreInputs(inputs, bytes, beside),
  };
}

function restoreInputs(
  inputs: z.infer<typeof inputsSchema>,
  main: Uint8Array,
  beside: ReadonlyMap<string, Uint8Array>,
): ProjectInputs {
  const { request, options, builds, variables, stats, lists, contents } = inputs;
  const [mainPath] = request.paths;
  const requireKept = <T>(value: T | undefined): T => {
    if (value === undefined) throw new Error("it was not kept: apply the project from its folder");
    return value;
  };
  const given = new Map(Array.from(beside, ([name, bytes]) => [resolvePath(parentFolder(mainPath), name), bytes]));
  given.set(mainPath, main);
  const files: ProjectFiles = {
    stat(path) {
      const size = given.get(path)?.length;
      return size === undefined ? ownValue(stats, path) : { type: "file", size };
    },
    list: (path) => requireKept(ownValue(lists, path)),
    read: (path) => given.get(path) ?? Uint8Array.fromBase64(requireKept(ownValue(contents, path))),
  };
  return {
    request: {
      ...request,
      workingFolder: parentFolder(mainPath),
      files,
      environment: (name) => ownValue(variables, name),
    },
    options: { ...options, builds: new Map(Object.entries(builds)) },
  };
}
