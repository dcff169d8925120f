/**
 * Versions of Bramble: `1.2.0` for a release, and `1.2.0.20270102093000` for a later build. They contain only numbers
 * and dots, so dpkg and the starter sort them like this module, and they are valid in names and labels.
 */

const versionPattern = /^(0|[1-9]\d{0,14})(\.(0|[1-9]\d{0,14})){2,3}$/;

export function isVersion(text: string): boolean {
  return versionPattern.test(text);
}

/** Compares versions: negative if `one` is older than `other`, positive if newer. Invalid versions count as oldest. */
export function compareVersions(one: string, other: string): number {
  const ones = parseVersionNumbers(one);
  const others = parseVersionNumbers(other);
  const place = [0, 1, 2, 3].find((index) => ones[index] !== others[index]);
  return place === undefined ? 0 : Math.sign((ones[place] ?? -1) - (others[place] ?? -1));
}

/** The version in a Node's `kubeletVersion`, `v1.34.0+bramble.1.2.0`; undefined if it has none. */
export function versionOfKubelet(kubeletVersion: string): string | undefined {
  const [, version = ""] = kubeletVersion.split("+bramble.");
  return isVersion(version) ? version : undefined;
}

/** Whether a `kubeletVersion` names a release before `version`. False if it names none. */
export function isKubeletBefore(kubeletVersion: string, version: string): boolean {
  return compareVersions(versionOfKubelet(kubeletVersion) ?? version, version) < 0;
}

function parseVersionNumbers(text: string): readonly number[] {
  return isVersion(text) ? text.split(".").map(Number) : [];
}
