/** Validates where a pod's variables and files get their values from. */

import type { Cause } from "../../validation/cause.ts";
import { invalid, markAsWarnings, notSupported, required } from "../../validation/cause.ts";
import { validateEach, validateText } from "../../validation/checks.ts";
import { configKey, dnsSubdomain } from "../../validation/names.ts";
import type { Container, EnvVar } from "../container.ts";
import type { DownwardApiFile } from "../volume.ts";

const resourceFields = ["cpu", "ephemeral-storage", "memory"].flatMap((name) => [`limits.${name}`, `requests.${name}`]);
const cpuDivisors = ["1m", "1"];
const byteDivisors = ["1", "1k", "1M", "1G", "1T", "1P", "1E", "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei"];

export function validateVariableSources({ env, envFrom }: Container, path: string): Cause[] {
  return [
    ...validateEach(env, `${path}.env`, ({ valueFrom }, at) =>
      valueFrom ? validateSource(valueFrom, `${at}.valueFrom`) : [],
    ),
    ...validateEach(envFrom, `${path}.envFrom`, ({ configMapRef, secretRef }, at) => [
      ...validateText(configMapRef?.name, dnsSubdomain, `${at}.configMapRef.name`),
      ...validateText(secretRef?.name, dnsSubdomain, `${at}.secretRef.name`),
    ]),
  ];
}

function validateSource(source: NonNullable<EnvVar["valueFrom"]>, path: string): Cause[] {
  return [
    ...validateFieldVersion(source, path),
    ...validateResourceField(source, path),
    ...(["configMapKeyRef", "secretKeyRef"] as const).flatMap((name) => [
      ...validateText(source[name]?.name, dnsSubdomain, `${path}.${name}.name`),
      ...validateText(source[name]?.key, configKey, `${path}.${name}.key`),
    ]),
  ];
}

type PodValue = Pick<DownwardApiFile, "fieldRef" | "resourceFieldRef">;

function validateFieldVersion({ fieldRef }: PodValue, path: string): Cause[] {
  if (fieldRef === undefined || fieldRef.apiVersion === "v1") return [];
  return [invalid(`${path}.fieldRef.fieldPath`, fieldRef.fieldPath, `unsupported pod version: ${fieldRef.apiVersion}`)];
}

function validateResourceField({ resourceFieldRef }: PodValue, path: string): Cause[] {
  if (resourceFieldRef === undefined) return [];
  const { resource, divisor } = resourceFieldRef;
  const at = `${path}.resourceFieldRef`;
  if (!resourceFields.includes(resource) && !/^(limits|requests)\.hugepages-/.test(resource))
    return [notSupported(`${at}.resource`, resource, resourceFields)];
  const divisors = resource.endsWith(".cpu") ? cpuDivisors : byteDivisors;
  if (divisor === "0" || divisors.includes(divisor)) return [];
  return [
    invalid(`${at}.divisor`, divisor, `only divisor's values ${divisors.join(", ")} are supported with ${resource}`),
  ];
}

const fileField = /^metadata\.(?:name|namespace|uid|(?:labels|annotations)(?:\['[^']+'\])?)$/;
/** Pod fields that Kubernetes allows only in environment variables. In downward API files they only cause a warning. */
const variableField = /^(?:spec\.(?:nodeName|serviceAccountName)|status\.(?:host|pod)IPs?)$/;

export function validateDownwardFile(file: DownwardApiFile, path: string): Cause[] {
  const { fieldRef, resourceFieldRef } = file;
  if ((fieldRef === undefined) === (resourceFieldRef === undefined))
    return [required(path, "exactly one of fieldRef and resourceFieldRef is required")];
  const causes = [...validateFieldVersion(file, path), ...validateResourceField(file, path)];
  if (resourceFieldRef !== undefined && resourceFieldRef.containerName === undefined)
    causes.push(required(`${path}.resourceFieldRef.containerName`));
  if (fieldRef === undefined || fileField.test(fieldRef.fieldPath)) return causes;
  const supported = ["annotations", "labels", "name", "namespace", "uid"].map((name) => `metadata.${name}`);
  const wrong = [notSupported(`${path}.fieldRef.fieldPath`, fieldRef.fieldPath, supported)];
  return [...causes, ...(variableField.test(fieldRef.fieldPath) ? markAsWarnings(wrong) : wrong)];
}
