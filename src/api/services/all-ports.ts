/** Services whose address forwards every port, and ping, to one pod. */
import { ownValue } from "#lib/own-value.ts";

/** On a Service: `2/3`. Its address forwards every port to one of its pods, here to the second of three replicas. */
export const allPortsAnnotation = "bramble.io/all-ports";

export interface AllPorts {
  /** The position of the address's pod among the Service's endpoints, from 0. */
  readonly index: number;
  /** The number of such addresses for the same pods. */
  readonly count: number;
}

/** Parses the annotation; undefined if it is absent or invalid. */
export function readAllPorts(annotations: Readonly<Record<string, string>> | undefined): AllPorts | undefined {
  const [, position, count] =
    /^([1-9]\d{0,2})\/([1-9]\d{0,2})$/.exec(ownValue(annotations, allPortsAnnotation) ?? "") ?? [];
  return position === undefined ? undefined : { index: Number(position) - 1, count: Number(count) };
}
