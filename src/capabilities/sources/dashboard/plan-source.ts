/** Turns the input of the forms for a repository into changes of objects. Pure. Wrong input throws `UsageError`. */

import { base64OfText } from "#api/meta/base64.ts";
import type { ChangeTarget } from "#api/requests/object-change.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { applyMergePatch } from "#api-machinery/patch/merge-patch.ts";
import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import { UsageError } from "#lib/errors.ts";
import { companionLabel, nameCompanions } from "../contract/companions.ts";
import { type Source, sourceType } from "./source-requests.ts";

export interface RepositoryInput {
  readonly url: string;
  /** The branch; for a source that follows a tag, that tag. */
  readonly branch: string;
  readonly path: string;
  readonly username: string;
  readonly token: string;
  readonly caCertificate: string;
  readonly privateKey: string;
  readonly hostKeys: string;
}

export interface NewSourceInput extends RepositoryInput {
  readonly name: string;
  readonly namespace: string;
  /** Where a new ServiceAccount gets its rights, or `existing` to use `serviceAccount`. */
  readonly rights: "namespace" | "fleet" | "existing";
  readonly serviceAccount: string;
}

/** A Secret whose credentials other sources send, too. */
interface SharedSecret {
  /** The names of those sources. */
  readonly users: readonly string[];
  readonly data: Readonly<Record<string, string>>;
}

export const emptyRepository: RepositoryInput = {
  url: "",
  branch: "main",
  path: "",
  username: "",
  token: "",
  caCertificate: "",
  privateKey: "",
  hostKeys: "",
};

const credentialKeys = ["username", "password", "token", "ca.crt", "ssh-privatekey", "known_hosts"];
/** The merge patch that removes a server's credentials from a Secret's data. Other keys, such as an age key, stay. */
const withoutCredentials = Object.fromEntries(credentialKeys.map((key) => [key, null]));

export function isSshAddress(url: string): boolean {
  return /^\s*(ssh:\/\/|[\w.-]+@)/.test(url);
}

/** Suggests a source's name: that of its repository. */
export function suggestSourceName(url: string): string {
  const last = url.trim().toLowerCase().split(/[/:]/).findLast(Boolean) ?? "";
  return (last.replace(/\.git$/, "").match(/[a-z\d]+/g) ?? []).join("-");
}

/** The source comes last, so that the leader finds its account and its Secret in the first check. */
export function planNewSource(input: NewSourceInput): readonly PlannedChange[] {
  const git = readAddress(input, "branch");
  const metadata = { namespace: input.namespace.trim(), name: input.name.trim() || suggestSourceName(input.url) };
  if (metadata.namespace === "") throw new UsageError("Enter a namespace.");
  if (metadata.name === "") throw new UsageError("Enter a name.");
  const { account, secret, binding, fleetBinding } = nameCompanions(metadata);
  const serviceAccountName = input.rights === "existing" ? input.serviceAccount.trim() : account.name;
  if (serviceAccountName === "") throw new UsageError("Enter the name of the ServiceAccount.");
  const data = readCredentials(input, false);
  const isFleetWide = input.rights === "fleet";
  const grant = {
    roleRef: {
      apiGroup: "rbac.authorization.k8s.io",
      kind: "ClusterRole",
      name: isFleetWide ? "cluster-admin" : "edit",
    },
    subjects: [{ kind: account.kind, namespace: account.namespace, name: account.name }],
  };
  const forAccount = [planCompanion(account, {}), planCompanion(isFleetWide ? fleetBinding : binding, grant)];
  const spec = { git: { ...git, ...(data && { secretName: secret.name }) }, serviceAccountName };
  return [
    ...(input.rights === "existing" ? [] : forAccount),
    ...(data === undefined ? [] : [planCompanion(secret, { data })]),
    { type: "create", object: { ...sourceType, metadata, spec } },
  ];
}

/**
 * Credentials that are left empty stay as they are, but are never sent to another server. A `shared` Secret is not
 * changed: the source gets one of its own.
 */
export function planSourceChange(
  { metadata, spec }: Source,
  input: RepositoryInput,
  shared?: SharedSecret,
): readonly PlannedChange[] {
  const address = readAddress(input, spec.git?.tag === undefined ? "branch" : "tag");
  const usedName = spec.git?.secretName;
  const isSameServer = findServer(input.url) === findServer(spec.git?.url ?? "");
  const data = readCredentials(input, usedName !== undefined && isSameServer);
  if (usedName !== undefined && !isSameServer && data === undefined)
    throw new UsageError(
      "The stored credentials belong to another server. Enter those for this one. If it needs none, edit the source as YAML, and remove secretName.",
    );
  const { secret } = nameCompanions(metadata);
  const needsOwnSecret = data !== undefined && (usedName === undefined || shared !== undefined);
  const secretName = needsOwnSecret ? secret.name : usedName;
  const git = { branch: null, tag: null, path: null, ...address, ...(secretName && { secretName }) };
  const patchWith = (patch: object) => (current: PlainObject) => applyMergePatch(current, patch);
  const target = { ...sourceType, namespace: metadata.namespace, name: metadata.name };
  const ofSource: PlannedChange = { type: "update", target, change: patchWith({ spec: { git } }) };
  if (data === undefined) return [ofSource];
  if (usedName === undefined) return [planCompanion(secret, { data }), ofSource];
  if (shared !== undefined && usedName === secret.name)
    throw new UsageError(
      `Other sources use the Secret ${usedName}, too: ${shared.users.join(", ")}. To change it for all of them, open it under Secrets. Otherwise, first enter credentials of their own for those sources.`,
    );
  if (shared !== undefined) return [planOwnSecret(secret, isSameServer ? shared.data : {}, data), ofSource];
  const change = patchWith({ data: isSameServer ? data : { ...withoutCredentials, ...data } });
  return [{ type: "update", target: { ...secret, name: usedName }, change }, ofSource];
}

/** Plans a Secret with the `entered` credentials, and with the `former` ones for the fields that were left empty. */
function planOwnSecret(
  secret: ChangeTarget,
  former: SharedSecret["data"],
  entered: SharedSecret["data"],
): PlannedChange {
  const kept = Object.entries(former).filter(([key]) => credentialKeys.includes(key));
  return planCompanion(secret, { data: { ...Object.fromEntries(kept), ...entered } });
}

/** Returns the protocol and the host of an address, such as `ssh git.example.com`. */
function findServer(url: string): string {
  const [, host] = /^(?:\w+:\/\/)?(?:[^@/]*@)?(\[[^\]]*\]|[^:/]*)/.exec(url.trim().toLowerCase()) ?? [];
  return `${isSshAddress(url) ? "ssh" : "https"} ${host}`;
}

function planCompanion(target: ChangeTarget, fields: object): PlannedChange {
  const { apiVersion, kind, ...names } = target;
  const labels = Object.fromEntries([companionLabel]);
  return { type: "create", object: { apiVersion, kind, metadata: { ...names, labels }, ...fields } };
}

/** Leaves the validation to the API, whose refusal the preview shows. */
function readAddress(input: RepositoryInput, refField: "branch" | "tag") {
  const url = input.url.trim();
  if (url === "") throw new UsageError("Enter the address of the repository.");
  const ref = input.branch.trim();
  const path = input.path.trim().replace(/^\/+|\/+$/g, "");
  const isDefaultRef = ref === "" || (refField === "branch" && ref === "main");
  return { url, ...(!isDefaultRef && { [refField]: ref }), ...(path !== "" && { path }) };
}

/** Returns the data for the source's Secret; undefined if nothing was entered. */
function readCredentials(input: RepositoryInput, hasSshKeys: boolean): Record<string, string> | undefined {
  const values = isSshAddress(input.url)
    ? readSshKeys(input, hasSshKeys)
    : { username: input.username, token: input.token, "ca.crt": input.caCertificate };
  const entered = Object.entries(values).filter(([, value]) => value.trim() !== "");
  if (entered.length === 0) return undefined;
  return Object.fromEntries(entered.map(([key, value]) => [key, base64OfText(value.trim())]));
}

function readSshKeys({ privateKey, hostKeys }: RepositoryInput, mayBeEmpty: boolean): Record<string, string> {
  if (privateKey.trim() === "" ? !mayBeEmpty : !privateKey.includes("PRIVATE KEY-----"))
    throw new UsageError(
      "Paste the whole private key, from its line with BEGIN. The file that ends in .pub is the public key.",
    );
  if (hostKeys.trim() === "" && !mayBeEmpty) throw new UsageError("Paste the key of the git server.");
  // Servers often publish their keys without the host's name, which each line of known_hosts needs.
  const knownHosts = hostKeys.replace(/^[ \t]*(?=(ssh|ecdsa)-\S+ AAAA)/gm, "* ");
  return { "ssh-privatekey": privateKey, known_hosts: knownHosts };
}
