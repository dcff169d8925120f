/**
 * Admission of CertificateSigningRequests: the server sets the requesting user, and approval needs the right to the
 * signer.
 */
import { ApiError } from "#api/api-error.ts";
import { certificateSigningRequestResource } from "#api/kinds/certificates/certificate-signing-request.ts";
import { isSigningRequest } from "#api/kinds/kind-guards.ts";
import { sameJson } from "#lib/same-json.ts";
import { type AdmissionContext, type AdmissionRequest, forKind, type MutatingStep } from "../../admission/admission.ts";
import type { ResourceAttributes } from "../request-attributes.ts";

const { group, version } = certificateSigningRequestResource;

/** Writes the authenticated user into a new CertificateSigningRequest, replacing the client's values. */
export const setRequester: MutatingStep = (_context, { operation, subresource, object, identity }) => {
  if (operation !== "CREATE" || subresource !== undefined || !isSigningRequest(object)) return object;
  const { user, groups, uid, extra } = identity;
  const spec = { ...object.spec, username: user, groups: [...groups], uid, extra: mutableExtra(extra) };
  return { ...object, spec };
};

/** Requires the `approve` or `sign` right on the signer, in addition to the right to update the request. */
export const requireSignerRight = forKind(isSigningRequest, async (context, request, object) => {
  const { operation, subresource, oldObject } = request;
  if (operation !== "UPDATE" || oldObject === undefined || !isSigningRequest(oldObject)) return undefined;
  if (subresource === "approval") await requireRight(context, request, "approve", object.spec.signerName);
  const isDecided = !sameJson(object.status, oldObject.status);
  if (subresource === "status" && isDecided) await requireRight(context, request, "sign", object.spec.signerName);
  return undefined;
});

/** Throws `ApiError` (403) unless the user has the right for the signer or its whole domain (`example.com/*`). */
async function requireRight(
  { access }: AdmissionContext,
  { identity, resource, name }: AdmissionRequest,
  verb: "approve" | "sign",
  signer: string,
): Promise<void> {
  const [domain = ""] = signer.split("/");
  for (const signerName of [signer, `${domain}/*`]) {
    const core = { type: "resource", group, version, resource: "signers", subresource: "", namespace: "" } as const;
    const asked: ResourceAttributes = { ...core, verb, name: signerName, fields: new Map() };
    if ((await access.authorizer.authorize(identity, asked)).type === "allowed") return;
  }
  throw ApiError.forbidden(resource, name, `user not permitted to ${verb} requests with signerName "${signer}"`);
}

function mutableExtra(extra: AdmissionRequest["identity"]["extra"]): Record<string, string[]> | undefined {
  if (extra === undefined) return undefined;
  return Object.fromEntries(Object.entries(extra).map(([key, values]) => [key, [...values]]));
}
