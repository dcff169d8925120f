import type { PlainObject } from "./manifest-object.ts";

/** An object of a manifest, with its location for messages. */
export interface PlacedObject {
  readonly object: PlainObject;
  readonly name: string;
  /** Returns the location (`web.yaml:12`) of `field`, such as `spec.ports[0].port`, or else of the object. */
  placeOf(field?: string): string;
}
