/** The Secret into which the leader writes a token of a ServiceAccount. */

export const accountTokenType = "kubernetes.io/service-account-token";
export const accountAnnotation = "kubernetes.io/service-account.name";
export const accountUidAnnotation = "kubernetes.io/service-account.uid";
