import type { PlainObject } from "./manifest-object.ts";

/** An object of a manifest, with its place for messages. */
export interface PlacedObject {
  readonly object: PlainObject;
  readonly name: string;
  /** `web.yaml:12`: where `field`, such as `spec.ports[0].port`, or else the object begins. */
  placeOf(field?: string): string;
}
