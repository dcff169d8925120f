/** Chooses the salt of a project's hashes: the one on its live Secrets, or a new one. */

import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { warn } from "#api/typed-requests.ts";
import { projectLabel } from "../annotations.ts";
import type { Converted } from "../convert/convert-project.ts";
import { findSalt, needsSalt, saltContent } from "../salt-content.ts";
import { ignoreForbidden, listKind } from "./live-objects.ts";

/** Returns undefined for a project without Secrets. */
export async function chooseSalt(
  session: RequestSession,
  { namespace, key, objects }: Converted,
  live: readonly PlainObject[],
): Promise<string | undefined> {
  const known = findSalt(key, live);
  if (known !== undefined || !needsSalt(objects.map(({ object }) => object))) return known;
  // The Secrets of other profiles have it, too.
  const secrets = await ignoreForbidden(listKind(session, "Secret", namespace, `${projectLabel}=${key}`));
  const createSalt = () => Array.from({ length: 32 }, () => session.io.random.below(16).toString(16)).join("");
  if (secrets !== undefined) return findSalt(key, secrets) ?? createSalt();
  warn(
    session.io,
    `you may not list the Secrets of ${namespace}, so each apply restarts the services that have variables or files: ask for the role edit`,
  );
  return createSalt();
}

export async function withSalt(converted: Converted, salt: string | undefined): Promise<Converted> {
  return salt === undefined ? converted : { ...converted, objects: await saltContent(converted.objects, salt) };
}
