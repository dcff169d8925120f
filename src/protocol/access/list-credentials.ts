/** Lists all credentials of the fleet, except the certificates of boards and the tokens of pods. */

import { z } from "zod";
import { accountAnnotation, accountTokenType } from "#api/account-token.ts";
import { apiPath } from "#api/api-path.ts";
import { collectionPath, objectPath } from "#api/resource-path.ts";
import type { SendRequest } from "#api/send-request.ts";
import type { ClientCertificate } from "../certificates-exchange.ts";
import { dashboardAccount, deviceSecretType } from "../dashboard-sign-in.ts";
import {
  accessGrants,
  endedGrantNote,
  type GrantKind,
  grantSecretName,
  listGrants,
  revokeGrant,
  telemetryGrants,
} from "./account-grants.ts";
import { type Binding, findRoles, listBindings, removeSubject, type Subject } from "./bindings.ts";
import { certificateId, revokeCertificates } from "./certificates.ts";
import type { Credential } from "./credential.ts";
import { fetchTokens, removeToken } from "./join-tokens.ts";
import { deleteSignInRecord, listSignInRecords } from "./sign-in-links.ts";
import { accountKind, deleteStored, findStored, listStored, secretKind } from "./stored-objects.ts";
import { describeKeptAccess } from "./wider-rights.ts";

export interface Survey {
  readonly send: SendRequest;
  readonly nowMs: number;
  readonly bindings: readonly Binding[];
  readonly certificates: readonly ClientCertificate[];
  readonly caller: z.infer<typeof reviewSchema>["status"]["userInfo"];
}

const administrator = "admin";
const administrators = "system:masters";
const defaultsLabel = "kubernetes.io/bootstrapping";
/** Matches the users and groups of Kubernetes and Bramble, apart from those that let in strangers or every account. */
const builtInName = /^(system|bramble):(?!(anonymous|unauthenticated|authenticated|serviceaccounts(:.*)?)$)/;
const everything = { rights: "everything", roles: [{ kind: "ClusterRole", name: "cluster-admin" }] };
const reviewPath = apiPath({ resource: "selfsubjectreviews" });
const reviewSchema = z.object({
  status: z.object({ userInfo: z.object({ username: z.string(), groups: z.array(z.string()).default([]) }) }),
});

/** `certificates` comes from `fetchCertificates`, which only administrators may call. */
export async function readAccessState(
  send: SendRequest,
  certificates: readonly ClientCertificate[],
  nowMs: number,
): Promise<Survey> {
  const review = await send({ method: "POST", path: reviewPath, body: {} });
  const caller = reviewSchema.parse(review).status.userInfo;
  return { send, nowMs, certificates, caller, bindings: await listBindings(send) };
}

/** Throws the error of the first list that fails, unless `onError` accepts it by returning. */
export async function listCredentials(
  survey: Survey,
  onError?: (thrown: unknown) => undefined,
): Promise<readonly Credential[]> {
  const stored = await Promise.all(
    [
      listGrantCredentials(survey, accessGrants, "grant"),
      listDashboardTokens(survey),
      listBrowserSignIns(survey),
      listGrantCredentials(survey, telemetryGrants, "telemetry"),
      listJoinTokens(survey),
      listAccountTokens(survey),
    ].map((list) => list.catch(onError)),
  );
  const users = [administrator, ...survey.certificates.map(({ user }) => user), ...listBoundSubjects(survey, "User")];
  return [
    ...survey.certificates.map((certificate) => certificateCredential(survey, certificate)),
    ...Array.from(new Set(users), (name) => userCredential(survey, name)),
    ...listBoundSubjects(survey, "Group").map((name) => groupCredential(survey, name)),
    ...stored.flatMap((list) => list ?? []),
  ];
}

function certificateCredential({ send, bindings }: Survey, certificate: ClientCertificate): Credential {
  const { key, user, groups, voter, since, expires, renews, isCaller } = certificate;
  const subjects = [{ kind: "User", name: user }, ...groups.map((name) => ({ kind: "Group", name }))];
  return {
    id: certificateId(key),
    holder: voter === undefined ? user : `admin.kubeconfig of ${voter}, and its copies`,
    ...(groups.includes(administrators) ? everything : describeRoles(bindings, ...subjects)),
    since,
    expires,
    renews,
    isCaller,
    async revoke() {
      await revokeCertificates(send, { key });
      return voter && `If ${voter} still uses it, it writes a new admin.kubeconfig: see \`bramble kubeconfig\` there.`;
    },
  };
}

/** Returns the credential entry for a user name, even if the fleet has no record of that user. */
export function userCredential({ send, bindings, caller }: Survey, name: string): Credential {
  const subject = { kind: "User", name };
  const isAdministrator = name === administrator;
  return {
    id: `user/${name}`,
    holder: isAdministrator ? "all administrators' certificates, also unlisted ones" : name,
    ...(isAdministrator ? everything : describeRoles(bindings, subject)),
    isCaller: caller.username === name,
    async revoke() {
      await revokeCertificates(send, { user: name });
      if (isAdministrator) return "Each voter writes a new admin.kubeconfig: see `bramble kubeconfig` there.";
      await removeSubject(send, bindings, subject);
      const kept = describeKeptAccess(bindings, findRoles(bindings, subject));
      const advice = `The certificates of ${name} are refused, and no binding names the user. If ${name} signs in at a provider, the roles of their groups remain: close the account there.`;
      return kept === undefined ? advice : `${advice} ${kept}`;
    },
  };
}

function groupCredential({ send, bindings: all, caller }: Survey, name: string): Credential {
  const bindings = all.filter((binding) => !isDefaultRole(binding, name));
  const subject = { kind: "Group", name };
  return {
    id: `group/${name}`,
    holder: `members of ${name}`,
    ...describeRoles(bindings, subject),
    isCaller: caller.groups.includes(name),
    revoke: () =>
      removeSubject(send, bindings, subject).then(() => describeKeptAccess(all, findRoles(bindings, subject))),
  };
}

/** The users or groups that bindings name, without the built-in ones. */
function listBoundSubjects({ bindings }: Survey, kind: string): readonly string[] {
  const names = bindings.flatMap((binding) =>
    binding.subjects.filter((each) => each.kind === kind && !isDefaultRole(binding, each.name)),
  );
  return Array.from(new Set(names.map(({ name }) => name))).filter((name) => !builtInName.test(name));
}

/** Whether this is one of the roles that every fleet gives to a built-in group, such as the right to discover the API. */
function isDefaultRole({ metadata, roleRef }: Binding, subjectName: string): boolean {
  const isDefaultBinding = metadata.labels?.[defaultsLabel] !== undefined && roleRef.name !== "cluster-admin";
  return isDefaultBinding && subjectName.startsWith("system:");
}

async function listGrantCredentials(survey: Survey, kind: GrantKind, prefix: string): Promise<Credential[]> {
  return (await listGrants(survey.send, kind)).map(({ name, since, hasEnded }) => ({
    id: `${prefix}/${name}`,
    holder: hasEnded ? `${name} (${endedGrantNote})` : name,
    ...(hasEnded && { hasEnded }),
    ...describeAccount(survey, kind.namespace, name),
    since,
    async revoke() {
      await revokeGrant(survey.send, kind, name);
      if (kind !== accessGrants) return undefined;
      return describeKeptAccess(survey.bindings, describeAccount(survey, kind.namespace, name).roles);
    },
  }));
}

async function listDashboardTokens(survey: Survey): Promise<Credential[]> {
  const path = objectPath(accountKind, dashboardAccount);
  const account = await findStored(survey.send, path);
  if (account === undefined) return [];
  return [
    {
      id: "dashboard/administrator",
      holder: "all tokens and links of `bramble dashboard`, and their browsers",
      ...describeAccount(survey, dashboardAccount.namespace, dashboardAccount.name),
      since: account.metadata.creationTimestamp,
      revoke: () => deleteStored(survey.send, path, account.metadata.uid).then(() => undefined),
    },
  ];
}

async function listBrowserSignIns({ send, nowMs }: Survey): Promise<Credential[]> {
  return (await listSignInRecords(send, deviceSecretType, nowMs)).map((record) => ({
    id: `browser/${record.id}`,
    holder: record.device,
    rights: `those of an account in ${record.namespace}`,
    since: record.since,
    expires: record.expires,
    isCaller: false,
    revoke: () => deleteSignInRecord(send, record).then(() => undefined),
  }));
}

async function listJoinTokens({ send, nowMs }: Survey): Promise<Credential[]> {
  return (await fetchTokens(send))
    .filter(({ expiration }) => expiration === undefined || Date.parse(expiration) > nowMs)
    .map(({ id, description, voter, approval, expiration }) => ({
      id: `join-token/${id}`,
      holder: description,
      rights: approval ? "ask to join" : voter ? "join as a board or voter" : "join as a board",
      expires: expiration,
      isCaller: false,
      revoke: () => removeToken(send, id).then(() => undefined),
    }));
}

/** Lists the ServiceAccount tokens stored in Secrets, which never expire. Skips those that belong to a grant. */
async function listAccountTokens(survey: Survey): Promise<Credential[]> {
  const secrets = await listStored(survey.send, collectionPath(secretKind), {
    fieldSelector: `type=${accountTokenType}`,
  });
  return secrets.flatMap(({ metadata }) => {
    const { namespace, name, uid, labels, annotations, finalizers, creationTimestamp } = metadata;
    const account = annotations[accountAnnotation] ?? "";
    const isOfGrant = (kind: GrantKind) => kind.namespace === namespace && labels[kind.label] === account;
    if (name === grantSecretName(account) && [accessGrants, telemetryGrants].some(isOfGrant)) return [];
    return {
      id: `token/${namespace}/${name}`,
      holder: `ServiceAccount ${namespace}/${account}`,
      ...describeAccount(survey, namespace, account),
      since: creationTimestamp,
      async revoke() {
        await deleteStored(survey.send, objectPath(secretKind, metadata), uid);
        return finalizers.length === 0 ? undefined : "The finalizers of its Secret keep it valid for another minute.";
      },
    };
  });
}

function describeAccount({ bindings, caller }: Survey, namespace: string, name: string) {
  return {
    ...describeRoles(bindings, { kind: "ServiceAccount", namespace, name }),
    isCaller: caller.username === `system:serviceaccount:${namespace}:${name}`,
  };
}

/** Finds the subjects' roles, and describes them as in `view, edit in shop`. */
function describeRoles(bindings: readonly Binding[], ...subjects: readonly Subject[]) {
  const roles = findRoles(bindings, ...subjects);
  const texts = roles.map(({ name, namespace }) => (namespace ? `${name} in ${namespace}` : name));
  return { roles, rights: Array.from(new Set(texts)).join(", ") || "no role" };
}
