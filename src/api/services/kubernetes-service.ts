/** The Service through which pods reach the API server. */

export const kubernetesServiceName = "kubernetes";
export const kubernetesServiceNamespace = "default";
export const kubernetesServicePort = 443;
