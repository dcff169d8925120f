/** The fields that alert receivers and topic exports share: an external address, and its delivery status. */

import type { Column } from "#api/define-resource.ts";
import type { Secret } from "#api/kinds/secret.ts";
import { type Condition, conditionSchema, findCondition } from "#api/meta/condition.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { mapList, text } from "#api/meta/schema.ts";
import { type Cause, forbidden, invalid, required } from "#api/validation/cause.ts";
import { validateText } from "#api/validation/checks.ts";
import { dnsSubdomain } from "#api/validation/names.ts";
import { ownValue } from "#lib/own-value.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { deliveringCondition, destinationNamespace, findUrlError } from "./destination-settings.ts";

export const brambleGroup = { group: "bramble.io", version: "v1" } as const;

export const destinationFields = { url: text, secretName: text };
export const destinationConditions = mapList(conditionSchema, "type").optional();
export const secretDescription = `A Secret in ${destinationNamespace}. Its keys are all optional: \`url\` in place of the field, \`username\` and \`password\`, \`token\`, and \`ca.crt\`.`;

export interface DestinationSpec {
  readonly url?: string | undefined;
  readonly secretName?: string | undefined;
}

export function validateDestination({ url, secretName }: DestinationSpec, schemes: readonly string[]): Cause[] {
  const causes = validateText(secretName, dnsSubdomain, "spec.secretName");
  if (url === undefined)
    return secretName === undefined
      ? [required("spec.url", "or `secretName`, for a Secret with the key `url`")]
      : causes;
  if (/^[^/]*\/\/[^/?#]*@/.test(url))
    return [
      ...causes,
      forbidden("spec.url", "must not contain a user or password: put them into the Secret of `secretName`"),
    ];
  const fault = findUrlError(url, schemes);
  return fault === undefined ? causes : [...causes, invalid("spec.url", url.slice(0, 200), fault)];
}

/** Reads a Secret's key without the BOM or final newline that files often have. An empty value counts as absent. */
export function readSecretText(secret: Secret | undefined, key: string): string | undefined {
  const bytes = Uint8Array.fromBase64(ownValue(secret?.data, key) ?? "");
  return textOfBytes(bytes).replace(/[\r\n]+$/, "") || undefined;
}

type Destination = ApiObject & {
  readonly spec: DestinationSpec;
  readonly status: {
    readonly conditions?: readonly (Condition & { readonly message?: string | undefined })[] | undefined;
  };
};

export const addressColumn: Column<Destination> = {
  name: "Address",
  description: "Where messages go.",
  cell: ({ spec }) => spec.url ?? `<Secret ${spec.secretName}>`,
};

export const deliveryColumn: Column<Destination> = {
  name: "Delivery",
  description: "Whether the last message arrived, or why not.",
  cell: ({ status }) => {
    const condition = findCondition(status.conditions, deliveringCondition);
    if (condition === undefined) return "not tried";
    return condition.status === "True" ? "works" : `fails: ${condition.message}`;
  },
};
