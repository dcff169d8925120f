import type { Service } from "../kinds/service.ts";

/** Returns the Service's ports as texts such as `53/UDP`. */
export function servicePortKeys({ spec }: Service): readonly string[] {
  return (spec.ports ?? []).map(({ port, protocol }) => `${port}/${protocol}`);
}
