/** Ends the credentials of a state that is being restored, because it lacks the revocations that came after it was saved. */

import { randomUUID } from "node:crypto";
import { accountTokenType, accountUidAnnotation } from "#api/account-token.ts";
import { tokenSecretType as joinTokenType } from "#api/board-token.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { tokenReplacedAnnotation } from "#api/token-replaced.ts";
import { accessGrants, telemetryGrants } from "#protocol/access/account-grants.ts";
import { dashboardAccount, deviceSecretType, linkSecretType } from "#protocol/dashboard-sign-in.ts";
import type { Mutation, StoreReader } from "#store/types.ts";
import type { EncryptionKey } from "../encryption/keyring.ts";
import { openStoredSecrets } from "../encryption/stored-secrets.ts";
import { decodeObject, encodeObject } from "../storage/object-codec.ts";
import { collectionPrefix } from "../storage/object-key.ts";
import { revokeAllCertificates } from "./certificate-records.ts";

const endedSecretTypes = [joinTokenType, linkSecretType, deviceSecretType];

/** Roles and their bindings stay, so that an administrator sees who had access. The tokens of pods stay valid. */
export async function endCredentials(
  reader: StoreReader,
  keys: readonly EncryptionKey[],
  nowMs: number,
): Promise<readonly Mutation[]> {
  const secrets = await openStoredSecrets(reader, keys);
  const mutations = [...(await revokeAllCertificates(reader, nowMs))];
  for (const { key, ...stored } of await readStored(reader, secretResource)) {
    const secret = secrets.decode(key, stored);
    if (endedSecretTypes.includes(secret.type ?? "")) mutations.push({ type: "delete", key });
    if (secret.type === accountTokenType) mutations.push(secrets.put(key, withoutToken(secret)));
  }
  for (const { key, value, modRevision } of await readStored(reader, serviceAccountResource)) {
    const account = decodeObject(value, modRevision);
    if (isAccountOfPerson(account)) mutations.push({ type: "put", key, value: encodeObject(withNewUid(account)) });
  }
  return mutations;
}

async function readStored<T extends ApiObject>(reader: StoreReader, resource: Resource<T>) {
  return (await reader.range({ prefix: collectionPrefix(resource, undefined) })).items;
}

function isAccountOfPerson({ metadata: { namespace, name, labels = {} } }: ApiObject): boolean {
  const isOfDashboard = namespace === dashboardAccount.namespace && name === dashboardAccount.name;
  return isOfDashboard || [accessGrants, telemetryGrants].some(({ label }) => label in labels);
}

/** A token names the uids of its account and of its Secret, so it ends with either. */
function withNewUid<T extends ApiObject>(object: T): T {
  const annotations = { ...object.metadata.annotations, [tokenReplacedAnnotation]: "true" };
  return { ...object, metadata: { ...object.metadata, uid: randomUUID(), annotations } };
}

/** The leader writes a new token into the Secret. */
function withoutToken(secret: Secret): Secret {
  const { [accountUidAnnotation]: _uid, ...annotations } = secret.metadata.annotations ?? {};
  const { token: _token, ...data } = secret.data ?? {};
  return withNewUid({ ...secret, metadata: { ...secret.metadata, annotations }, data });
}
