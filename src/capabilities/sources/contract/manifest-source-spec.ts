/** The spec of a ManifestSource. Its texts become arguments of `git`, so only plain addresses and names are valid. */
import { z } from "zod";
import { define, definitionPrefix, flag, int32Value, requiredText, text } from "#api/meta/schema.ts";
import { type Cause, forbidden, invalid, required } from "#api/validation/cause.ts";
import { validateEach, validateText } from "#api/validation/checks.ts";
import { dnsSubdomain, innerPath, type TextRule } from "#api/validation/names.ts";

const prefix = definitionPrefix.bramble;

const gitSchema = define(
  `${prefix}.GitManifests`,
  "A folder in a git repository.",
  { url: requiredText, branch: text, tag: text, path: text, secretName: text, allowRewrites: flag },
  {
    url: "`https://host/repository.git`, `ssh://user@host:port/repository.git` or `user@host:repository.git`.",
    branch: "`main`, unless this or `tag` is given.",
    tag: "A tag to follow instead of a branch.",
    path: "The folder in the repository, with its subfolders; by default the whole repository.",
    secretName:
      "A Secret in this namespace. For HTTPS: `token`, or `username` and `password`, and `ca.crt`. For SSH: `ssh-privatekey` and `known_hosts`.",
    allowRewrites:
      "Whether a commit that does not descend from the last applied one, as after a forced push, is applied without confirmation.",
  },
);
export type GitManifests = z.infer<typeof gitSchema>;

const decryptionSchema = define(
  `${prefix}.SourceDecryption`,
  "The keys for files that SOPS has encrypted.",
  { secretName: requiredText },
  { secretName: "A Secret in this namespace. Each of its keys that ends in `.agekey` holds private age keys." },
);

const variablesSchema = define(
  `${prefix}.SourceVariables`,
  "A Secret with variables for Compose projects, and with `replaceVariables` for manifests.",
  { secretName: requiredText, path: text },
  {
    secretName: "A Secret in this namespace. Its keys count as further lines of a project's `.env`.",
    path: "A folder, from the root of the repository or of `folder`. Only the projects and manifests in and below it get the variables.",
  },
);

export const manifestSourceSpecSchema = define(
  `${prefix}.ManifestSourceSpec`,
  "Where the manifests are, and whose rights apply them.",
  {
    git: gitSchema.optional(),
    folder: text,
    exclude: z.array(z.string()).optional(),
    serviceAccountName: requiredText,
    decryption: decryptionSchema.optional(),
    variablesFrom: z.array(variablesSchema).optional(),
    replaceVariables: flag,
    intervalSeconds: int32Value.default(60),
    prune: z.boolean().default(true),
    suspend: flag,
  },
  {
    git: "A repository. Give this or `folder`.",
    folder: "An absolute path on the leader. Any voter may become the leader.",
    exclude:
      "Files and folders that are not searched for manifests: patterns as in `.gitignore`, relative to the folder.",
    serviceAccountName: "The ServiceAccount in this namespace with whose rights the objects are applied and pruned.",
    decryption: "The keys for files that SOPS has encrypted.",
    variablesFrom: "Secrets with variables for Compose projects. A later one overrides an earlier one.",
    replaceVariables:
      "Whether those variables are also replaced in manifests, as by Flux. Unless it is set, the source reports a variable that it leaves as text.",
    intervalSeconds: "The time between two checks for new manifests and for changes by hand.",
    prune: "Whether objects that leave the manifests are deleted. Claims, volumes and namespaces never are.",
    suspend: "While true, nothing is fetched, applied or repaired.",
  },
);
type Spec = z.infer<typeof manifestSourceSpecSchema>;

/** The full name of the branch or tag. */
export function fullRefName({ branch = "main", tag }: GitManifests): string {
  return tag === undefined ? `refs/heads/${branch}` : `refs/tags/${tag}`;
}

export function formatGitLocation({ url, branch = "main", tag }: GitManifests): string {
  return `${url} ${tag ?? branch}`;
}

export function formatSourceLocation({ git, folder = "" }: Spec): string {
  return git === undefined ? folder : formatGitLocation(git);
}

const intervalSeconds = { min: 5, max: 86_400 };
const lengthMax = 1_024;
const patternsMax = 100;

export function validateSourceSpec(spec: Spec): Cause[] {
  const { git, folder, exclude = [], intervalSeconds: seconds } = spec;
  const { min, max } = intervalSeconds;
  return [
    ...(git === undefined && folder === undefined ? [required("spec.git", "or `folder`")] : []),
    ...(git !== undefined && folder !== undefined ? [forbidden("spec.folder", "give either `git` or `folder`")] : []),
    ...(git === undefined ? [] : validateGit(git)),
    ...validateText(folder, checkFolderPath, "spec.folder"),
    ...(exclude.length > patternsMax ? [forbidden("spec.exclude", `must have at most ${patternsMax} patterns`)] : []),
    ...exclude.flatMap((pattern, index) => validateText(pattern, checkExcludePattern, `spec.exclude[${index}]`)),
    ...validateText(spec.serviceAccountName, dnsSubdomain, "spec.serviceAccountName"),
    ...validateText(spec.decryption?.secretName, dnsSubdomain, "spec.decryption.secretName"),
    ...validateEach(spec.variablesFrom, "spec.variablesFrom", ({ secretName, path }, field) => [
      ...validateText(secretName, dnsSubdomain, `${field}.secretName`),
      ...validateText(path, checkInnerPath, `${field}.path`),
    ]),
    ...(seconds < min || seconds > max ? [invalid("spec.intervalSeconds", seconds, `must be ${min} to ${max}`)] : []),
  ];
}

function validateGit({ url, branch, tag, path, secretName }: GitManifests): Cause[] {
  return [
    // Check for credentials first, so that the error message never quotes a password.
    ...(/^https?:\/\/[^/]*@|^ssh:\/\/[^/]*:[^/]*@/i.test(url)
      ? [forbidden("spec.git.url", "must not contain a user or password: put them into the Secret of `secretName`")]
      : validateText(url, checkGitUrl, "spec.git.url")),
    ...(branch !== undefined && tag !== undefined ? [forbidden("spec.git.tag", "give either `branch` or `tag`")] : []),
    ...validateText(branch, checkRefName, "spec.git.branch"),
    ...validateText(tag, checkRefName, "spec.git.tag"),
    ...validateText(path, checkInnerPath, "spec.git.path"),
    ...validateText(secretName, dnsSubdomain, "spec.git.secretName"),
    ...(secretName === undefined && checkGitUrl(url) === undefined && !isHttps(url)
      ? [required("spec.git.secretName", "SSH needs a Secret with `ssh-privatekey` and `known_hosts`")]
      : []),
  ];
}

export function isHttps(url: string): boolean {
  return url.startsWith("https://");
}

const host = String.raw`(?:[A-Za-z\d][\w.-]*|\[[\da-fA-F:.]+\])`;
const user = String.raw`\w[\w.-]*@`;
const repository = String.raw`[\w.~/][\w.~+%@/-]*`;
const urlPattern = new RegExp(
  String.raw`^(?:(?:https://|ssh://(?:${user})?)${host}(?::[1-9]\d{0,4})?/|${user}${host}:)${repository}$`,
);

const checkGitUrl: TextRule = (url) =>
  checkPlainText(url) ??
  (urlPattern.test(url) && (!url.includes("://") || URL.canParse(url))
    ? undefined
    : "must be like https://host/repository.git, ssh://user@host/repository.git or user@host:repository.git");

/** The rules of `git check-ref-format`. */
const checkRefName: TextRule = (name) =>
  checkPlainText(name) ??
  (/[\s~^:?*[\\]|\.\.|@\{|\/\/|^[-./]|\/\.|[./]$|\.lock(\/|$)/.test(name)
    ? "must be a name that git allows, such as main or release/1.2"
    : undefined);

const checkInnerPath: TextRule = (path) => checkPlainText(path) ?? innerPath(path);

const checkFolderPath: TextRule = (path) =>
  checkPlainText(path) ?? (path.startsWith("/") ? innerPath(path.replace(/^\/+/, "")) : "must be an absolute path");

const checkExcludePattern: TextRule = (pattern) =>
  checkPlainText(pattern) ??
  (/^[\s./]*$|^\s*!|(^|\/)\.\.(\/|$)/.test(pattern)
    ? "must name files to leave out, such as docs/ or *.json, without ! or .."
    : undefined);

const checkPlainText: TextRule = (value) => {
  if (value.length > lengthMax) return `must be no more than ${lengthMax} characters`;
  return /\p{Cc}/u.test(value) ? "must not contain control characters" : undefined;
};
