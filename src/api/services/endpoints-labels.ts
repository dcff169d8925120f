/** The label of Endpoints that the controller writes. Such Endpoints are deleted together with their Service. */
export const managedByLabel = "endpoints.kubernetes.io/managed-by";
export const managedByThis = "endpoint-controller";
