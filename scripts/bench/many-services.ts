/** Services as a board sees them, with three endpoints each, the first of which is `answering`. */
import type { BoardService } from "#api/services/board-service.ts";
import { addressAt, parsePrefix } from "#lib/ipv4.ts";
import { anEndpoint, aService } from "#test/support/capabilities/names/board/services.ts";

const ports = [{ name: "", protocol: "TCP", port: 8080 }] as const;

export function manyServices(count: number, answering: string): readonly BoardService[] {
  const range = parsePrefix("10.43.0.0/16");
  if (range === undefined) throw new Error("a prefix of Services");
  return Array.from({ length: count }, (_, index) =>
    aService({
      name: `s${index}`,
      clusterIP: addressAt(range, 256 + index),
      ports: [{ name: "", protocol: "TCP", port: 80, nodePort: undefined }],
      // Who connects to the first Service is always answered.
      endpoints: index === 0 ? [anEndpoint({ address: answering, ports })] : endpointsOf(index, 0),
    }),
  );
}

/** Another `change` is another first endpoint. */
export function endpointsOf(index: number, change: number): BoardService["endpoints"] {
  return [change, 1_000, 2_000].map((offset, board) => {
    const number = index + offset;
    const address = `10.42.${board + 2}.${2 + (number % 250)}`;
    return anEndpoint({ address, node: `b${board + 2}`, isLocal: false, ports });
  });
}
