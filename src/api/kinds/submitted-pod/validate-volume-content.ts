/** Validates the content of a pod's volumes, and their mounts. */

import { compareQuantities } from "../../meta/quantity.ts";
import type { Cause } from "../../validation/cause.ts";
import { forbidden, invalid, markAsWarnings, required } from "../../validation/cause.ts";
import { validateChoice, validateEach, validateText, validateUnique } from "../../validation/checks.ts";
import { dnsSubdomain, driverName, innerPath } from "../../validation/names.ts";
import { validateLabelsAndAnnotations } from "../../validation/object-meta.ts";
import { validateClaimSources } from "../claim-spec.ts";
import type { Container } from "../container.ts";
import { mountPropagations } from "../container.ts";
import { validateMode } from "../validate-volumes.ts";
import type { Volume, VolumeProjection } from "../volume.ts";
import { validateDownwardFile } from "./validate-sources.ts";

const tokenSeconds = { min: 600, max: 2 ** 32 };

export function validateVolumeContent(
  { emptyDir, downwardAPI, projected, csi, ephemeral }: Volume,
  path: string,
): Cause[] {
  const causes = validateEach(downwardAPI?.items, `${path}.downwardAPI.items`, validateDownwardFile);
  if (compareQuantities(emptyDir?.sizeLimit ?? "0", "0") < 0)
    causes.push(forbidden(`${path}.emptyDir.sizeLimit`, "SizeLimit field must be a valid resource quantity"));
  if (projected !== undefined) {
    const { sources = [], defaultMode } = projected;
    causes.push(
      ...validateMode(defaultMode, `${path}.projected.defaultMode`),
      ...validateEach(sources, `${path}.projected.sources`, validateProjection),
      ...validateUnique(sources.flatMap(itemPaths), () => `${path}.projected`),
    );
  }
  if (csi !== undefined) {
    const secret = csi.nodePublishSecretRef;
    const at = `${path}.csi.nodePublishSecretRef.name`;
    causes.push(
      ...validateText(csi.driver, driverName, `${path}.csi.driver`),
      ...validateText(secret?.name, dnsSubdomain, at),
    );
    if (secret !== undefined && secret.name === undefined) causes.push(required(at));
  }
  const claim = ephemeral?.volumeClaimTemplate;
  if (claim !== undefined) {
    const at = `${path}.ephemeral.volumeClaimTemplate`;
    causes.push(
      ...validateLabelsAndAnnotations(claim.metadata, `${at}.metadata`),
      ...validateClaimSources(claim.spec, `${at}.spec`),
    );
  }
  return causes;
}

function itemPaths({ secret, configMap, downwardAPI }: VolumeProjection): readonly string[] {
  return [secret, configMap, downwardAPI].flatMap((source) => source?.items?.map(({ path }) => path) ?? []);
}

function validateProjection({ serviceAccountToken: token, downwardAPI }: VolumeProjection, path: string): Cause[] {
  const causes = validateEach(downwardAPI?.items, `${path}.downwardAPI.items`, validateDownwardFile);
  if (token === undefined) return causes;
  const { expirationSeconds: seconds } = token;
  const at = `${path}.serviceAccountToken`;
  if (seconds < tokenSeconds.min || seconds > tokenSeconds.max)
    causes.push(invalid(`${at}.expirationSeconds`, seconds, "must be between 10 minutes and 2^32 seconds"));
  return [...causes, ...validateText(token.path, innerPath, `${at}.path`)];
}

export function validateMountOptions({ volumeMounts, securityContext }: Container, path: string): Cause[] {
  return validateEach(volumeMounts, `${path}.volumeMounts`, (mount, at) => {
    const { mountPropagation = "None", recursiveReadOnly = "Disabled", readOnly = false } = mount;
    const causes = [
      ...validateChoice(mountPropagation, mountPropagations, `${at}.mountPropagation`),
      ...validateChoice(recursiveReadOnly, ["Disabled", "Enabled", "IfPossible"], `${at}.recursiveReadOnly`),
    ];
    if (mountPropagation === "Bidirectional" && securityContext?.privileged !== true) {
      const detail = "Bidirectional mount propagation is available only to privileged containers";
      causes.push(...markAsWarnings([forbidden(`${at}.mountPropagation`, detail)]));
    }
    if (recursiveReadOnly !== "Disabled" && (!readOnly || mountPropagation !== "None"))
      causes.push(
        forbidden(`${at}.recursiveReadOnly`, "may only be specified when readOnly is true, without mountPropagation"),
      );
    return causes;
  });
}
