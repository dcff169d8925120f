/** Reads who has access: the credentials of `bramble access list`, and the other subjects of role bindings. */
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { accessGrants, telemetryGrants } from "#protocol/access/account-grants.ts";
import { findRoles, removeSubject, type Subject } from "#protocol/access/bindings.ts";
import { fetchCertificates } from "#protocol/access/certificates.ts";
import type { Credential } from "#protocol/access/credential.ts";
import { listCredentials, readAccessState, type Survey } from "#protocol/access/list-credentials.ts";
import { dashboardAccount, deviceSecretPrefix } from "#protocol/dashboard-sign-in.ts";
import { readSavedDevice } from "./kept-token.ts";
import type { KubeApi } from "./kube-api.ts";

export interface Access {
  /** Besides those of `bramble access list`, the IDs begin with `account/`, or with `system/` for the system's own. */
  readonly credentials: readonly Credential[];
  /** False if the user's roles hide some credentials. */
  readonly isComplete: boolean;
}

/** Throws `ApiError` if the user may not list role bindings. */
export async function readAccess(api: KubeApi): Promise<Access> {
  const send = api.send;
  const ignoreForbidden = ignoreStatus(httpStatus.forbidden);
  const certificates = (await fetchCertificates(send).catch(ignoreForbidden))?.certificates;
  let isComplete = certificates !== undefined;
  const survey = await readAccessState(send, certificates ?? [], Date.now());
  const listed = await listCredentials(survey, (thrown) => {
    isComplete = false;
    return ignoreForbidden(thrown);
  });
  const thisBrowser = readSavedDevice()?.name.replace(deviceSecretPrefix, "browser/");
  const credentials = listed.map((each) => (each.id === thisBrowser ? { ...each, isCaller: true } : each));
  return { credentials: [...credentials, ...listOtherSubjects(survey, listed)], isComplete };
}

/** Lists the subjects of bindings that have no credential of their own, such as the ServiceAccounts of pods. */
function listOtherSubjects({ send, bindings, caller }: Survey, listed: readonly Credential[]): readonly Credential[] {
  const subjects = new Map<string, Subject>();
  for (const { metadata, subjects: bound } of bindings) {
    for (const { kind, name, namespace: named } of bound) {
      const namespace = kind === "ServiceAccount" ? named || metadata.namespace : undefined;
      subjects.set(`${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`, { kind, name, namespace });
    }
  }
  const ids = new Set(listed.map(({ id }) => id));
  return Array.from(subjects).flatMap(([holder, subject]) => {
    const { name, namespace } = subject;
    // The binding of a revoked grant or of the dashboard's deleted account lets nobody in.
    if (isManagedAccount(subject) || ids.has(`${subject.kind.toLowerCase()}/${name}`)) return [];
    // The system binds only users and groups. A person has bound each ServiceAccount, also one in kube-system.
    const isSystem = namespace === undefined;
    return {
      id: `${isSystem ? "system" : "account"}/${holder}`,
      holder,
      rights: "",
      roles: findRoles(bindings, subject),
      isCaller: caller.username === `system:serviceaccount:${namespace}:${name}`,
      revoke: () => removeSubject(send, bindings, subject).then(() => undefined),
    };
  });
}

function isManagedAccount({ namespace, name }: Subject): boolean {
  const isOfGrant = [accessGrants, telemetryGrants].some((kind) => kind.namespace === namespace);
  return isOfGrant || (namespace === dashboardAccount.namespace && name === dashboardAccount.name);
}
