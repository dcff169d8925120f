/** Converts the kept files of a revision again, for an undo. */

import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { appNameLabel } from "#capabilities/compose/contract/annotations.ts";
import { openProject } from "#capabilities/compose/contract/apply/apply-project.ts";
import { type BorrowedRights, findBorrowedRights } from "#capabilities/compose/contract/apply/borrowed-rights.ts";
import { planProject } from "#capabilities/compose/contract/apply/plan-project.ts";
import { type ProjectInputs, readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import { isEntryOf, isProjectObject, readProjectSpec } from "#capabilities/compose/contract/seal-project.ts";
import { readTrust } from "#capabilities/compose/contract/trusted-files.ts";
import { readAppliedDigest } from "#capabilities/rollouts/contract/projects/membership.ts";
import type { ProjectService } from "#capabilities/rollouts/contract/projects/project.ts";
import type { RevisionRecord } from "#capabilities/rollouts/contract/projects/revisions.ts";
import { UsageError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { readKeptInputs } from "./kept-secret.ts";

/** Makes a project's encrypted files readable. Only a command has the keys for that. */
export type UnlockInputs = (inputs: ProjectInputs) => Promise<ProjectInputs>;

export interface FileReader {
  /** It must print nothing: the notes on these files were shown when they were applied. */
  readonly session: RequestSession;
  /** The value of the project's label. */
  readonly key: string;
  /** All objects of the namespace. */
  readonly objects: readonly PlainObject[];
  readonly unlock: UnlockInputs;
}

interface ConvertedFiles {
  readonly secret: PlainObject;
  readonly inputs: ProjectInputs;
  readonly isTrusted: boolean;
  readonly objects: readonly PlainObject[];
}

export interface RestoredFiles extends ConvertedFiles {
  readonly rights: BorrowedRights;
  /** The Project's spec for these objects. */
  readonly applied: RevisionRecord["applied"];
}

/** Undefined if the Secret is gone, or if the project's other files were too large to keep. */
export function findFiles({ objects }: Pick<FileReader, "objects">, name: string | undefined): PlainObject | undefined {
  const secret = objects.find(({ kind, metadata }) => kind === "Secret" && metadata.name === name);
  const kept = readKeptProject(secret);
  return kept?.withMain(kept.main) && secret;
}

/**
 * Returns the objects of the files in `secret`, for the services in `wanted`, or by default for all. `compose up SERVICE`
 * and profiles leave services as they were, so theirs come from the files of the `earlier` revisions, the newest first.
 */
export async function restoreFiles(
  reader: FileReader,
  secret: PlainObject,
  wanted: RevisionRecord["applied"] | undefined,
  earlier: readonly RevisionRecord[],
): Promise<RestoredFiles> {
  const main = await convertFiles(reader, secret);
  const applied = wanted ?? readProjectSpec(main.objects.find(isProjectObject));
  const converted = new Map([[secret, main]]);
  const sources = new Map<string | undefined, ConvertedFiles | undefined>();
  for (const entry of applied.services) {
    const candidates = earlier
      .filter((each) => each.applied.services.some((other) => sameJson(other, entry)))
      .flatMap((each) => findFiles(reader, each.applied.files) ?? []);
    let found: ConvertedFiles | undefined;
    for (const candidate of [secret, ...candidates]) {
      const files = converted.get(candidate) ?? (await convertFiles(reader, candidate));
      converted.set(candidate, files);
      found = findDigest(files, entry) === entry.digest ? files : undefined;
      if (found !== undefined) break;
    }
    // A newer converter makes other digests of the same files.
    sources.set(entry.name, found ?? (findDigest(main, entry) === undefined ? undefined : main));
  }
  const isListable = ({ kind }: PlainObject) => kind === "DaemonSet" || kind === "Deployment";
  const listable = new Set([
    ...sources.keys(),
    ...main.objects.filter(isListable).map(({ metadata }) => metadata.name),
  ]);
  const parts = Array.from(converted.values(), (files) => ({
    ...files,
    objects: files.objects.filter(({ metadata }) => {
      const service = metadata.labels?.[appNameLabel];
      return files === (listable.has(service) ? sources.get(service) : main);
    }),
  }));
  const objects = parts.flatMap((part) => part.objects);
  return { ...main, objects, applied, rights: await findRights(reader, parts) };
}

function findDigest({ objects }: ConvertedFiles, entry: ProjectService): string | undefined {
  const workload = objects.find((object) => isEntryOf(entry, object));
  return workload && readAppliedDigest(workload);
}

async function convertFiles({ session, key, unlock }: FileReader, secret: PlainObject): Promise<ConvertedFiles> {
  const inputs = await unlock(readKeptInputs(secret));
  const source = openProject(inputs);
  if (source.convert().key !== key)
    throw new UsageError(`the Secret ${secret.metadata.name} has the files of another project: apply the right ones`);
  const { converted } = await planProject(session, source);
  const objects = converted.objects.map(({ object }) => object);
  return { secret, inputs, objects, isTrusted: await readTrust(session.request, secret) };
}

async function findRights({ session }: FileReader, parts: readonly ConvertedFiles[]): Promise<BorrowedRights> {
  const untrusted = parts.filter(({ isTrusted }) => !isTrusted);
  const objects = untrusted.flatMap((part) => part.objects);
  const namespace = parts[0]?.secret.metadata.namespace ?? "";
  const decrypted = [...new Set(untrusted.flatMap(({ inputs }) => inputs.decrypted ?? []))];
  const { warnings, isWithinNamespace } = await findBorrowedRights(session, { namespace, objects, decrypted });
  return { warnings, isWithinNamespace: (object) => objects.includes(object) && isWithinNamespace(object) };
}
