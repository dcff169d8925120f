/** The state that the steps of a conversion share: the project, its settings, and the objects created so far. */

import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { hashName } from "#lib/hash-name.ts";
import { ownValue } from "#lib/own-value.ts";
import { appNameLabel, projectLabel } from "../annotations.ts";
import type { Project } from "../load/load-project.ts";
import { NameTakenError, type Place } from "../notes.ts";
import { fileAnnotation } from "../same-name.ts";
import { externalAnnotation, type SharedVolume } from "../separate-project.ts";
import type { Value } from "../value.ts";
import { workloadKinds } from "../workload-data.ts";
import type { Part } from "./swarm-syntax.ts";

/** For each service whose name another project of the namespace has: the name of its objects. */
export type ServiceNames = Readonly<Record<string, string>>;

export interface ConvertOptions {
  /** Where the Compose file is, to tell the project from another one with the same name. */
  readonly file?: string | undefined;
  /** An existing namespace. By default the project gets one of its own name. */
  readonly namespace?: string | undefined;
  /** The board that has the file's absolute paths and devices. */
  readonly board?: string | undefined;
  /** Whether the project's folder is on that board too, so that pods can mount it directly. */
  readonly isOnBoard?: boolean;
  /** Identifies the build of each image that the project builds, by its full name, so that a new build replaces its pods. */
  readonly builds?: ReadonlyMap<string, string> | undefined;
  readonly names?: ServiceNames | undefined;
}

export interface ConvertedObject {
  readonly object: PlainObject;
  readonly at: Place;
}

export type Fields = Readonly<Record<string, unknown>>;

interface NewObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  /** The object's source, such as `the service my_db`. Only the same origin may add the same object again. */
  readonly origin: string;
  readonly at: Place;
  /** The workload that the object belongs to. */
  readonly app?: string;
  readonly annotations?: Fields | undefined;
}

export class Conversion {
  readonly project: Project;
  readonly options: ConvertOptions;
  readonly namespace: string;
  /** The value of `projectLabel`. It includes the namespace, because Devices are not namespaced. */
  readonly projectKey: string;
  /** The volumes that other projects may use, by the names of their claims. */
  readonly shared = new Map<string, SharedVolume>();
  /** The texts that differ among a service's pods, because they have Swarm's templates. */
  readonly templates = new Map<Value, readonly Part[]>();
  readonly #objects = new Map<string, ConvertedObject & { readonly origin: string }>();

  constructor(project: Project, options: ConvertOptions) {
    this.project = project;
    this.options = options;
    this.namespace = options.namespace ?? toKubernetesName(project.name);
    this.projectKey = toProjectKey(project.name, this.namespace);
  }

  /** Returns the name of the objects of the service with this key, which is also the label of its pods. */
  nameService(key: string): string {
    const name = toKubernetesName(key);
    return ownValue(this.options.names, name) ?? name;
  }

  note({ at }: Value, text: string): void {
    this.project.notes.add(at, text);
  }

  /** Adds an object to the result, without its undefined fields. */
  add({ apiVersion, kind, name, origin, at, app, annotations }: NewObject, fields: Fields): void {
    const twin = this.#objects.get(`${kind} ${name}`);
    if (twin !== undefined && twin.origin !== origin)
      throw new NameTakenError(
        at,
        `${origin} and ${twin.origin} (${twin.at.file}:${twin.at.line}) would both be the ${kind} ${name}: rename one`,
      );
    const namespace = kind === "Namespace" || kind === "Device" ? undefined : this.namespace;
    const labels = { [appNameLabel]: app, [projectLabel]: this.projectKey };
    const isMarked = workloadKinds.has(kind) || kind === "PersistentVolumeClaim";
    const marks = isMarked && { [fileAnnotation]: this.options.file };
    const metadata = { name, namespace, labels, annotations: omitIfEmpty({ ...annotations, ...marks }) };
    const object: PlainObject = JSON.parse(JSON.stringify({ apiVersion, kind, metadata, ...fields }));
    this.#objects.set(`${kind} ${name}`, twin ?? { object, at, origin });
  }

  objects(): readonly ConvertedObject[] {
    return Array.from(this.#objects.values(), ({ object, at }) => {
      if (object.kind !== "PersistentVolumeClaim") return { object, at };
      const { metadata } = object;
      const external = this.shared.get(metadata.name ?? "")?.isExternal === true ? "true" : "";
      const annotations = { ...metadata.annotations, [externalAnnotation]: external };
      return { object: { ...object, metadata: { ...metadata, annotations } }, at };
    });
  }
}

/** Returns the value of `projectLabel` for the project of that name in that namespace. */
export function toProjectKey(projectName: string, namespace: string): string {
  const name = toKubernetesName(projectName);
  return namespace === name ? name : shortenWithHash(`${namespace}.${name}`, 63);
}

/** The longest generated name. It leaves space for the suffixes of pods and Services. */
const nameLengthMax = 46;

/** Converts text to a valid name that begins with a letter, as Services require: `My_App` becomes `my-app`. */
export function toKubernetesName(text: string): string {
  const name = text
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, "-")
    .replaceAll(/^-|-$/g, "");
  return shortenWithHash(/^[a-z]/.test(name) ? name : `x-${name || hashName(text)}`, nameLengthMax);
}

function shortenWithHash(name: string, lengthMax: number): string {
  return name.length <= lengthMax ? name : `${name.slice(0, lengthMax - 11).replace(/\W+$/, "")}-${hashName(name)}`;
}

/** Returns undefined for an empty list or mapping, to keep the manifest short. */
export function omitIfEmpty<T extends object>(value: T | undefined): T | undefined {
  return value !== undefined && Object.values(value).some((item) => item !== undefined) ? value : undefined;
}

/** Formats bytes as a Kubernetes quantity, such as `512Mi`. */
export function formatByteQuantity(bytes: number): string {
  const power = [3, 2, 1].find((each) => bytes > 0 && bytes % 1024 ** each === 0) ?? 0;
  return `${bytes / 1024 ** power}${["", "Ki", "Mi", "Gi"][power]}`;
}
