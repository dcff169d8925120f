/** The schemas of a Service's endpoints, for both versions of EndpointSlice. */
import { z } from "zod";
import {
  atomic,
  define,
  definitionPrefix,
  filledMap,
  flag,
  int32,
  pointerText,
  requiredText,
  setOf,
} from "../../meta/schema.ts";
import { protocolSchema } from "../container.ts";
import { objectReferenceSchema } from "../references.ts";

const prefix = definitionPrefix.discovery;

const hintListSchema = (name: string, description: string) =>
  z.array(define(`${prefix}.${name}`, description, { name: z.string().default("") })).optional();

const shared = {
  addresses: setOf(requiredText),
  conditions: define(`${prefix}.EndpointConditions`, "Whether it can serve.", {
    ready: flag,
    serving: flag,
    terminating: flag,
  }).default({}),
  hostname: pointerText,
  targetRef: objectReferenceSchema.optional(),
  nodeName: pointerText,
  hints: define(`${prefix}.EndpointHints`, "Who should use it.", {
    forZones: hintListSchema("ForZone", "A zone."),
    forNodes: hintListSchema("ForNode", "A board."),
  }).optional(),
};
const description = "One endpoint of a service.";
const fields = {
  addresses: "Addresses of one kind; all belong to the same endpoint.",
  targetRef: "The pod that has the addresses.",
};

export const endpointSchema = define(
  `${prefix}.Endpoint`,
  description,
  { ...shared, deprecatedTopology: filledMap, zone: pointerText },
  fields,
);
export type Endpoint = z.infer<typeof endpointSchema>;

/** An endpoint in `v1beta1` (clients before 1.21), where the zone is one of the `topology` labels. */
export const endpointV1beta1Schema = define(
  "io.k8s.api.discovery.v1beta1.Endpoint",
  description,
  { ...shared, topology: filledMap },
  fields,
);
export type EndpointV1beta1 = z.infer<typeof endpointV1beta1Schema>;

export const endpointPortSchema = atomic(
  define(
    `${prefix}.EndpointPort`,
    "One port of the endpoints.",
    {
      name: z.string().default(""),
      protocol: protocolSchema.default("TCP"),
      port: int32,
      appProtocol: pointerText,
    },
    { port: "The port; every port where absent." },
  ),
);
