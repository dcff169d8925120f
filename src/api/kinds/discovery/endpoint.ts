/** The schemas of a Service's endpoints in an EndpointSlice. */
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

export const endpointSchema = define(
  `${prefix}.Endpoint`,
  "One endpoint of a service.",
  {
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
    deprecatedTopology: filledMap,
    zone: pointerText,
  },
  {
    addresses: "Addresses of one kind; all belong to the same endpoint.",
    targetRef: "The pod that has the addresses.",
  },
);
export type Endpoint = z.infer<typeof endpointSchema>;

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
