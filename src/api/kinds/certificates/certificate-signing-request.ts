import { z } from "zod";
import { sameJson } from "#lib/same-json.ts";
import { defineResource } from "../../define-resource.ts";
import { base64OfText } from "../../meta/base64.ts";
import { conditionStatusSchema } from "../../meta/condition.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import {
  bytes,
  choice,
  define,
  definitionPrefix,
  int32,
  mapList,
  requiredText,
  text,
  textList,
} from "../../meta/schema.ts";
import { time } from "../../meta/time.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn, shortDuration } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type Cause, duplicate, invalid, notSupported, required } from "../../validation/cause.ts";
import { dnsSubdomain, pathSegment } from "../../validation/names.ts";
import { extra } from "../authentication/user-info.ts";

const prefix = definitionPrefix.certificates;

const usages = [
  "any",
  "cert sign",
  "client auth",
  "code signing",
  "content commitment",
  "crl sign",
  "data encipherment",
  "decipher only",
  "digital signature",
  "email protection",
  "encipher only",
  "ipsec end system",
  "ipsec tunnel",
  "ipsec user",
  "key agreement",
  "key encipherment",
  "microsoft sgc",
  "netscape sgc",
  "ocsp signing",
  "s/mime",
  "server auth",
  "signing",
  "timestamping",
];

const specSchema = define(
  `${prefix}.CertificateSigningRequestSpec`,
  "The certificate request, and the user who made it.",
  {
    request: bytes,
    signerName: requiredText,
    expirationSeconds: int32,
    usages: z.array(choice(usages)).optional(),
    username: text,
    uid: text,
    groups: textList,
    extra,
  },
  {
    request: "The request as PEM (PKCS #10) in base64.",
    signerName: "Who is to sign: `kubernetes.io/kube-apiserver-client`.",
    expirationSeconds: "How long the certificate should be valid.",
    usages: "What the certificate is for.",
    username: "Who asks; set by the server.",
    groups: "The groups of the requesting user; set by the server.",
  },
);

const statusSchema = define(
  `${prefix}.CertificateSigningRequestStatus`,
  "The current state of the request.",
  {
    conditions: mapList(
      define(
        `${prefix}.CertificateSigningRequestCondition`,
        "A condition of the request.",
        {
          type: requiredText,
          status: conditionStatusSchema.default("True"),
          reason: text,
          message: text,
          lastUpdateTime: time,
          lastTransitionTime: time,
        },
        { type: "Approved, Denied or Failed." },
      ),
      "type",
    ).optional(),
    certificate: bytes.optional(),
  },
  { certificate: "The certificate as PEM in base64." },
);

const certificateSigningRequestSchema = define(
  `${prefix}.CertificateSigningRequest`,
  "Asks for a certificate.",
  {
    ...typeMeta("certificates.k8s.io/v1", "CertificateSigningRequest"),
    metadata: objectMetaSchema,
    spec: specSchema,
    status: statusSchema.default({}),
  },
  { spec: "What shall be certified.", status: "The current state of the request." },
);
export type CertificateSigningRequest = z.infer<typeof certificateSigningRequestSchema>;

export const certificateSigningRequestResource: Resource<CertificateSigningRequest> =
  defineResource<CertificateSigningRequest>({
    group: "certificates.k8s.io",
    version: "v1",
    kind: "CertificateSigningRequest",
    plural: "certificatesigningrequests",
    shortNames: ["csr"],
    namespaced: false,
    schema: certificateSigningRequestSchema,
    subresources: ["approval"],
    nameRule: pathSegment,
    columns: [
      nameColumn,
      ageColumn,
      { name: "SignerName", description: "Who is to sign.", cell: ({ spec }) => spec.signerName },
      { name: "Requestor", description: "Who asks.", cell: ({ spec }) => spec.username ?? "" },
      {
        name: "RequestedDuration",
        description: "How long the certificate should be valid.",
        cell: ({ spec: { expirationSeconds: seconds } }) =>
          seconds === undefined ? "<none>" : shortDuration(seconds * 1_000),
      },
      { name: "Condition", description: "The current state of the request.", cell: conditionText },
    ],
    fields: { "spec.signerName": ({ spec }) => spec.signerName },
    initialStatus: () => ({}),
    // Updates keep the stored spec: the server added the requester to it, which the original manifest lacks.
    restore: (next, { spec }) => ({ ...next, spec }),
    validate: validateSigningRequest,
    validateUpdate: validateSigningRequestUpdate,
  });

/** Formats the Condition column, such as `Approved,Issued`. */
function conditionText({ status: { conditions = [], certificate } }: CertificateSigningRequest): string {
  const types = new Set(conditions.map(({ type }) => type));
  const words = ["Approved", "Denied"].filter((type) => types.has(type));
  // If the request is both approved and denied, show only Denied.
  const decided = types.has("Denied") ? ["Denied"] : words;
  const shown = decided.length === 0 ? ["Pending"] : decided;
  return [...shown, ...(types.has("Failed") ? ["Failed"] : []), ...(certificate === undefined ? [] : ["Issued"])].join(
    ",",
  );
}

const secondsMin = 600;
/** The start of the PEM header in base64. 33 bytes are a multiple of 3, so they encode without padding. */
const heading = base64OfText("-----BEGIN CERTIFICATE REQUEST-----".slice(0, 33));

function validateSigningRequest({ spec, status }: CertificateSigningRequest): Cause[] {
  const causes: Cause[] = [];
  if (spec.request === "") causes.push(required("spec.request"));
  else if (!spec.request.startsWith(heading))
    causes.push(invalid("spec.request", "…", "PEM block type must be CERTIFICATE REQUEST"));
  causes.push(...validateSigner(spec.signerName));
  const { expirationSeconds } = spec;
  if (expirationSeconds !== undefined && expirationSeconds < secondsMin)
    causes.push(
      invalid(
        "spec.expirationSeconds",
        expirationSeconds,
        `may not specify a duration less than ${secondsMin} seconds`,
      ),
    );
  if ((spec.usages ?? []).length === 0) causes.push(required("spec.usages"));
  for (const [index, usage] of (spec.usages ?? []).entries()) {
    if (!usages.includes(usage)) causes.push(notSupported(`spec.usages[${index}]`, usage, usages));
    if (spec.usages?.indexOf(usage) !== index) causes.push(duplicate(`spec.usages[${index}]`, usage));
  }
  return [...causes, ...validateConditions(status)];
}

/** Checks that the signer name is a domain and a path, such as `example.com/serving`. */
function validateSigner(name: string): Cause[] {
  const slash = name.indexOf("/");
  const domain = name.slice(0, slash);
  const isQualified =
    slash > 0 && slash < name.length - 1 && domain.includes(".") && dnsSubdomain(domain) === undefined;
  if (isQualified && name.length <= 571) return [];
  return [
    invalid("spec.signerName", name, 'must be a fully qualified domain and path of the form "example.com/signer-name"'),
  ];
}

function validateConditions({ conditions = [] }: CertificateSigningRequest["status"]): Cause[] {
  const types = conditions.map(({ type }) => type);
  const causes: Cause[] = [];
  for (const [index, { type, status }] of conditions.entries()) {
    const path = `status.conditions[${index}]`;
    const isDecision = type === "Approved" || type === "Denied" || type === "Failed";
    if (isDecision && status !== "True") causes.push(notSupported(`${path}.status`, status, ["True"]));
    if (types.indexOf(type) < index) causes.push(duplicate(`${path}.type`, type));
  }
  if (types.includes("Approved") && types.includes("Denied"))
    causes.push(invalid("status.conditions", types, "Approved and Denied conditions are mutually exclusive"));
  return causes;
}

function validateSigningRequestUpdate(next: CertificateSigningRequest, current: CertificateSigningRequest): Cause[] {
  const causes: Cause[] = [];
  const { certificate } = current.status;
  if (certificate !== undefined && !sameJson(next.status.certificate, certificate))
    causes.push(invalid("status.certificate", "…", "updates may not remove or change the certificate"));
  for (const type of ["Approved", "Denied"])
    if (hasCondition(current, type) && !hasCondition(next, type))
      causes.push(invalid("status.conditions", [type], `updates may not remove a condition of type "${type}"`));
  return causes;
}

function hasCondition({ status }: CertificateSigningRequest, type: string): boolean {
  return status.conditions?.some((condition) => condition.type === type) === true;
}
