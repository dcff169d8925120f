/** Answers token and access reviews, which report a user's identity and rights and are never stored. */
import { ApiError } from "#api/api-error.ts";
import type { Identity } from "#api/exchange.ts";
import { selfSubjectReviewResource } from "#api/kinds/authentication/self-subject-review.ts";
import { type TokenReview, tokenReviewResource } from "#api/kinds/authentication/token-review.ts";
import type { UserInfo } from "#api/kinds/authentication/user-info.ts";
import { selfSubjectAccessReviewResource } from "#api/kinds/authorization/self-subject-access-review.ts";
import {
  type SelfSubjectRulesReview,
  selfSubjectRulesReviewResource,
} from "#api/kinds/authorization/self-subject-rules-review.ts";
import {
  localSubjectAccessReviewResource,
  subjectAccessReviewResource,
} from "#api/kinds/authorization/subject-access-review.ts";
import type { PolicyRule } from "#api/kinds/rbac/policy-rule.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { qualifiedPlural, type Resource } from "#api/resource.ts";
import { ownNamespacesAnnotation } from "#protocol/access/own-namespaces.ts";
import { issuer } from "../../authentication/token-claims.ts";
import { nodeOf } from "../../authentication/well-known-groups.ts";
import type { VerbRequest } from "../../verbs/verb-context.ts";
import type { Access } from "../create-access.ts";
import { grantsOf, listOwnNamespaces, type Policy } from "../rbac/policy.ts";
import { reviewAccess, reviewedIdentity } from "./review-access.ts";

type Asked = Pick<VerbRequest, "resource" | "namespace" | "body" | "identity">;

/** Returns the review with its `status` filled in. Throws `ApiError`: 400, 404 for an unknown kind, or 422. */
export async function answerReview(access: Access, request: Asked): Promise<ApiObject & { readonly status?: unknown }> {
  const { identity } = request;
  const { authorizer } = access;
  switch (qualifiedPlural(request.resource)) {
    case qualifiedPlural(selfSubjectReviewResource): {
      const review = parseReview(selfSubjectReviewResource, request);
      const status = { userInfo: userInfo(identity) };
      if (review.metadata.annotations?.[ownNamespacesAnnotation] === undefined) return { ...review, status };
      const annotations = { [ownNamespacesAnnotation]: listOwnNamespaces(await access.policy(), identity).join(",") };
      return { ...review, metadata: { ...review.metadata, annotations }, status };
    }
    case qualifiedPlural(tokenReviewResource):
      return reviewToken(access, parseReview(tokenReviewResource, request));
    case qualifiedPlural(selfSubjectAccessReviewResource): {
      const review = parseReview(selfSubjectAccessReviewResource, request);
      return { ...review, status: await reviewAccess(authorizer, identity, review.spec) };
    }
    case qualifiedPlural(subjectAccessReviewResource): {
      const review = parseReview(subjectAccessReviewResource, request);
      return { ...review, status: await reviewAccess(authorizer, reviewedIdentity(review.spec), review.spec) };
    }
    case qualifiedPlural(localSubjectAccessReviewResource): {
      const review = parseReview(localSubjectAccessReviewResource, request);
      return { ...review, status: await reviewAccess(authorizer, reviewedIdentity(review.spec), review.spec) };
    }
    case qualifiedPlural(selfSubjectRulesReviewResource): {
      const review = parseReview(selfSubjectRulesReviewResource, request);
      const { namespace = "" } = review.spec;
      if (namespace === "") throw ApiError.badRequest("no namespace on request: set spec.namespace");
      return { ...review, status: reviewRules(await access.policy(), identity, namespace) };
    }
    default:
      throw ApiError.noSuchPath();
  }
}

/** Parses and validates a review. A namespaced review gets its namespace from the path. */
function parseReview<T extends ApiObject>(resource: Resource<T>, { body, namespace }: Asked): T {
  const parsed = parseOrRefuse(resource, body);
  const { metadata } = parsed;
  if (resource.namespaced && metadata.namespace !== undefined && metadata.namespace !== namespace) {
    throw ApiError.badRequest(
      `the namespace of the object (${metadata.namespace}) does not match the namespace on the URL (${namespace})`,
    );
  }
  const review = resource.namespaced ? { ...parsed, metadata: { ...metadata, namespace } } : parsed;
  const causes = resource.validate(review);
  if (causes.length > 0) throw ApiError.invalid(resource, metadata.name, causes);
  return review;
}

async function reviewToken(access: Access, review: TokenReview): Promise<TokenReview> {
  const { token = "", audiences = [] } = review.spec;
  if (token === "") throw ApiError.badRequest("token is required for TokenReview in authentication");
  const found = await tokenOwner(access, token, audiences.length === 0 ? [issuer] : audiences);
  const status: TokenReview["status"] =
    found === undefined
      ? { user: {}, error: "the token is invalid, has expired, or is not for these audiences" }
      : { authenticated: true, user: userInfo(found.identity), audiences: [...found.audiences] };
  return { ...review, status };
}

async function tokenOwner({ tokens, providerTokens }: Access, token: string, audiences: readonly string[]) {
  const found = await tokens.read(token, audiences);
  // An OIDC token counts only for the API server's own audience, whatever audience the token names.
  if (found !== undefined || !audiences.includes(issuer)) return found;
  const identity = await providerTokens.read(token);
  return identity && { identity, audiences: [issuer] };
}

function userInfo({ user, groups, uid, extra }: Identity): UserInfo {
  return {
    username: user,
    groups: [...groups],
    ...(uid !== undefined && { uid }),
    ...(extra !== undefined && {
      extra: Object.fromEntries(Object.entries(extra).map(([key, values]) => [key, [...values]])),
    }),
  };
}

type RulesStatus = NonNullable<SelfSubjectRulesReview["status"]>;

/** Lists a user's rules. For a board the list is incomplete, because its rights also depend on its pods. */
function reviewRules(policy: Policy, identity: Identity, namespace: string): RulesStatus {
  const rules = [...grantsOf(policy, identity, namespace)].flatMap((grant) => grant.rules);
  const isIncomplete = nodeOf(identity) !== undefined;
  return {
    resourceRules: rules.filter(isForResources).map(({ verbs, apiGroups, resources, resourceNames }) => ({
      verbs,
      apiGroups,
      resources,
      ...(resourceNames !== undefined && resourceNames.length > 0 && { resourceNames }),
    })),
    nonResourceRules: rules
      .filter((rule) => !isForResources(rule))
      .map(({ verbs, nonResourceURLs }) => ({ verbs, nonResourceURLs })),
    incomplete: isIncomplete,
    ...(isIncomplete && { evaluationError: "a board's other rights depend on the pods that are bound to it" }),
  };
}

function isForResources({ resources = [] }: PolicyRule): boolean {
  return resources.length > 0;
}
