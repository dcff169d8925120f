/**
 * Salts the hashes of a converted project. Everybody who may view a workload sees its hash, and could try passwords
 * against it. The salt is on the project's Secrets, so only their readers have it.
 */

import { z } from "zod";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { contentAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { restartAnnotation } from "#capabilities/rollouts/contract/values/variant.ts";
import { contentVersion } from "#lib/content-version.ts";
import { appNameLabel, saltAnnotation } from "./annotations.ts";
import { restartsWithAnnotation } from "./lifecycle.ts";
import { readProjectLabel } from "./workload-data.ts";

/** The converter's own hash is shorter. */
const saltedLength = 16;

const templateSchema = z.looseObject({
  metadata: z.looseObject({ annotations: z.looseObject({ [contentAnnotation]: z.string() }) }),
});
const specSchema = z.looseObject({ template: templateSchema });

/** The hash of a workload's Secrets and built image, if it has any. */
export function readContentHash(workload: object): string | undefined {
  const spec = "spec" in workload ? specSchema.safeParse(workload.spec).data : undefined;
  return spec?.template.metadata.annotations[contentAnnotation];
}

export function needsSalt(objects: readonly PlainObject[]): boolean {
  return objects.some(({ kind }) => kind === "Secret");
}

/** Finds the salt that the project with this key was last applied with. */
export function findSalt(key: string, live: readonly PlainObject[]): string | undefined {
  return live
    .filter((object) => object.kind === "Secret" && readProjectLabel(object) === key)
    .map(({ metadata }) => metadata.annotations?.[saltAnnotation])
    .find(Boolean);
}

/** Returns the entries of one project with salted objects. A service without secret values stays as it is. */
export function saltContent<Entry extends { readonly object: PlainObject }>(
  entries: readonly Entry[],
  salt: string,
): Promise<Entry[]> {
  const readService = ({ metadata }: PlainObject) => metadata.labels?.[appNameLabel];
  const services = new Set(entries.flatMap(({ object }) => (object.kind === "Secret" ? [readService(object)] : [])));
  const saltObject = async (object: PlainObject): Promise<PlainObject> => {
    const { annotations } = object.metadata;
    if (object.kind === "Secret")
      return { ...object, metadata: { ...object.metadata, annotations: { ...annotations, [saltAnnotation]: salt } } };
    // The hash of a service that restarts with another one depends on that one's values.
    const followsSecrets = services.size > 0 && annotations?.[restartsWithAnnotation] !== undefined;
    return followsSecrets || services.has(readService(object)) ? saltWorkload(object, salt) : object;
  };
  return Promise.all(entries.map(async (entry) => ({ ...entry, object: await saltObject(entry.object) })));
}

async function saltWorkload(object: PlainObject, salt: string): Promise<PlainObject> {
  const spec = specSchema.safeParse(structuredClone(object["spec"])).data;
  if (spec === undefined) return object;
  const { annotations } = spec.template.metadata;
  annotations[contentAnnotation] = (await hashWithSalt(annotations[contentAnnotation], salt)).slice(0, saltedLength);
  if (object.kind !== "Job") return { ...object, spec };
  // A Job's name ends with a hash of its spec.
  const { name = "" } = object.metadata;
  const version = (await hashWithSalt(name, salt)).slice(0, 6);
  return { ...object, metadata: { ...object.metadata, name: name.replace(/[^-]+$/, version) }, spec };
}

/**
 * Returns the objects without the hashes of their Secrets, for manifests that get no salt. A service restarts by its
 * annotation instead. A Job keeps its name when only its values change.
 */
export function withoutSecretHashes(objects: readonly PlainObject[]): PlainObject[] {
  if (!needsSalt(objects)) return [...objects];
  return objects.map((object) => {
    const salted = specSchema.safeParse(structuredClone(object["spec"])).data;
    if (salted === undefined) return object;
    const { [contentAnnotation]: _, ...annotations } = salted.template.metadata.annotations;
    const spec = {
      ...salted,
      template: { ...salted.template, metadata: { ...salted.template.metadata, annotations } },
    };
    const { name = "", annotations: own } = object.metadata;
    const changed =
      object.kind === "Job"
        ? { name: name.replace(/[^-]+$/, contentVersion(spec).slice(0, 6)) }
        : { annotations: { [restartAnnotation]: "true", ...own } };
    return { ...object, metadata: { ...object.metadata, ...changed }, spec };
  });
}

/** Returns a SHA-256 in hexadecimal digits. */
export async function hashWithSalt(text: string, salt: string): Promise<string> {
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(`${salt} ${text}`));
  return new Uint8Array(digest).toHex();
}
