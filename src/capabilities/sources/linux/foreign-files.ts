/** Distinguishes the YAML and JSON files of other tools from manifests, also from broken ones. */

import { posix } from "node:path";
import { isPlainObject } from "#api/meta/schema.ts";
import type { ManifestFile } from "#api-machinery/manifests/objects-of-file.ts";
import { eachYamlDocument } from "#api-machinery/yaml/yaml-document.ts";
import { yamlValue } from "#api-machinery/yaml/yaml-value.ts";
import { hasManifestKeys } from "#capabilities/compose/contract/is-compose.ts";
import { isWholePlaceholder } from "#lib/placeholder-file.ts";
import { decodeLeniently } from "#lib/text-of-bytes.ts";

export const foreignReason = "it is neither a manifest nor a Compose file";

/** The API groups of tools whose settings have the form of Kubernetes objects. */
const toolGroups =
  /^(skaffold|k3d\.io|kind\.x-k8s\.io|ctlptl\.dev|eksctl\.io|(\w+\.)?backstage\.io|kubeadm\.k8s\.io|\w+\.config\.k8s\.io)\//;
const apiVersionPattern = /^([\w.-]+\/)?v\d+((alpha|beta)\d+)?$/;
/** A document with keys of two of these groups is meant as a manifest. */
const manifestKeys = [/^api_?version$/i, /^kind$/i, /^metadata$/i, /^(spec|data|stringData|rules|roleRef|items)$/i];

/**
 * Whether the file certainly holds no manifest. A file that is empty or encrypted may hold one. A file with only
 * comments counts as a manifest without objects, because that is a usual way to remove objects.
 */
export function isForeignFile({ bytes }: ManifestFile): boolean {
  if (bytes.length === 0 || isWholePlaceholder(bytes)) return false;
  // A manifest with zero bytes between its letters must be refused with that reason, and not passed over.
  const text = decodeLeniently(bytes).replaceAll("\0", "");
  if (text.trim() === "") return true;
  // Most files are YAML manifests. This shortcut saves parsing them twice.
  if (!/^\s*[[{]/.test(text) && hasManifestKeys(bytes)) {
    const versions = Array.from(text.matchAll(/^apiVersion: *["']?(\S*)/gm), ([, version = ""]) => version);
    return versions.length > 0 && versions.every((version) => toolGroups.test(version));
  }
  const documents = parseDocuments(text);
  return documents?.length !== 0 && !hasSignsOfManifest(text, documents);
}

/** Whether the file has no keys and values at all, such as zeros or a line of text. No tool's settings look like that. */
export function isGarbageFile({ bytes }: ManifestFile): boolean {
  const text = decodeLeniently(bytes);
  if (/[\w"']:(\s|["[{\d])/.test(text) && !text.includes("\0")) return false;
  return !parseDocuments(text)?.some((document) => typeof document === "object" && document !== null);
}

/** Whether the file has signs of a manifest, although it may lack `apiVersion` or `kind`. */
export function resemblesManifestFile({ bytes }: ManifestFile): boolean {
  const text = decodeLeniently(bytes);
  return hasSignsOfManifest(text, parseDocuments(text));
}

function hasSignsOfManifest(text: string, documents: readonly unknown[] | undefined): boolean {
  return documents?.flat().some(resemblesManifest) ?? mentionsManifestKeys(text);
}

/** Whether the file is the `Chart.yaml` of a Helm chart. */
export function isChartFile({ path, bytes }: ManifestFile): boolean {
  const text = decodeLeniently(bytes);
  return /^chart\.ya?ml$/i.test(posix.basename(path)) && /^name *:/m.test(text) && !/^(kind|metadata) *:/m.test(text);
}

/** Whether the path is a package manager's lock file, which is often too large to read. */
export function isLockFile(path: string): boolean {
  return /([.-]lock|-shrinkwrap)\.(json|yaml)$/.test(path);
}

/** Parses JSON or YAML. Returns undefined if the text is neither. */
function parseDocuments(text: string): unknown[] | undefined {
  try {
    return [JSON.parse(text)];
  } catch {
    try {
      return Array.from(eachYamlDocument(text), (document) => yamlValue(document));
    } catch {
      return undefined;
    }
  }
}

function resemblesManifest(document: unknown): boolean {
  if (typeof document === "string") return mentionsManifestKeys(document);
  if (!isPlainObject(document)) return false;
  const { apiVersion } = document;
  if (typeof apiVersion === "string" && apiVersionPattern.test(apiVersion)) return true;
  const keys = Object.keys(document);
  return manifestKeys.filter((pattern) => keys.some((key) => pattern.test(key))).length >= 2;
}

/** Searches at any depth, for a text whose structure cannot be read. */
function mentionsManifestKeys(text: string): boolean {
  const mentions = (key: string) => new RegExp(String.raw`\b${key}["']?\s?[:=]`, "i").test(text);
  const mentioned = ["kind", "metadata", "(spec|data|stringData|rules|roleRef|items)"].filter(mentions);
  return /\bapiVersion\W{1,5}[a-z]/.test(text) || mentioned.length >= 2;
}
