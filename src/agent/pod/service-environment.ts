/** The environment variables for Services, as Kubernetes defines them. */
import type { Pod } from "#api/kinds/pod.ts";
import type { BoardService, BoardServicePort } from "#api/services/board-service.ts";
import { kubernetesServicePort } from "#api/services/kubernetes-service.ts";
import { defaultServiceRange } from "#api/services/service-range.ts";

type Variable = readonly [name: string, value: string];

/**
 * Variables for the API, even without known Services, and for the Services of the pod's namespace unless
 * `enableServiceLinks` is false.
 */
export function serviceVariables(
  { metadata, spec }: Pod,
  services: Iterable<BoardService>,
  apiAddress = defaultServiceRange.apiAddress,
): readonly Variable[] {
  const https = { name: "https", protocol: "TCP", port: kubernetesServicePort } as const;
  const variables = [...buildServiceEnv("kubernetes", apiAddress, [https])];
  if (spec.enableServiceLinks === false) return variables;
  for (const { namespace, name, clusterIP, ports } of services) {
    if (namespace === metadata.namespace && clusterIP !== undefined)
      variables.push(...buildServiceEnv(name, clusterIP, ports));
  }
  return variables;
}

function buildServiceEnv(
  service: string,
  address: string,
  ports: readonly Pick<BoardServicePort, "name" | "protocol" | "port">[],
): readonly Variable[] {
  const [first] = ports;
  if (first === undefined) return [];
  const prefix = toVariableName(service);
  const url = ({ protocol, port }: typeof first) => `${protocol.toLowerCase()}://${address}:${port}`;
  return [
    [`${prefix}_SERVICE_HOST`, address],
    [`${prefix}_SERVICE_PORT`, `${first.port}`],
    ...ports
      .filter(({ name }) => name !== "")
      .map(({ name, port }): Variable => [`${prefix}_SERVICE_PORT_${toVariableName(name)}`, `${port}`]),
    [`${prefix}_PORT`, url(first)],
    ...ports.flatMap((port): readonly Variable[] => {
      const link = `${prefix}_PORT_${port.port}_${port.protocol}`;
      return [
        [link, url(port)],
        [`${link}_PROTO`, port.protocol.toLowerCase()],
        [`${link}_PORT`, `${port.port}`],
        [`${link}_ADDR`, address],
      ];
    }),
  ];
}

function toVariableName(name: string): string {
  return name.toUpperCase().replaceAll("-", "_");
}
