import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { type ApiObject, objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import {
  addressColumn,
  brambleGroup,
  deliveryColumn,
  destinationConditions,
  destinationFields,
  secretDescription,
  validateDestination,
} from "./destination.ts";
import { brokerSchemes } from "./destination-settings.ts";

const prefix = definitionPrefix.bramble;

/** The leader sets this finalizer once it publishes, and removes it when it has cleared the broker or has given up. */
export const retainedTopicsFinalizer = "bramble.io/retained-topics";

/** The reason of the warning event that an export gets when topics stay on a broker that it has left. */
export const notClearedReason = "TopicsNotCleared";

export function hasRetainedTopics({ metadata }: ApiObject): boolean {
  return metadata.finalizers?.includes(retainedTopicsFinalizer) === true;
}

const telemetryExportSchema = define(
  `${prefix}.TelemetryExport`,
  "An MQTT broker outside the fleet, on which the leader publishes the fleet's public topics.",
  {
    ...typeMeta("bramble.io/v1", "TelemetryExport"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.TelemetryExportSpec`,
      "The broker.",
      { ...destinationFields, homeAssistant: z.boolean().default(true) },
      {
        url: "The broker's address, such as `mqtt://192.168.1.5` or `mqtts://broker.example:8883`.",
        secretName: secretDescription,
        homeAssistant: "Whether Home Assistant's discovery messages are published, too.",
      },
    ),
    status: define(`${prefix}.TelemetryExportStatus`, "Whether the broker is reached.", {
      conditions: destinationConditions,
    }).default({}),
  },
  { spec: "The broker.", status: "Whether the broker is reached." },
);
export type TelemetryExport = z.infer<typeof telemetryExportSchema>;

export const telemetryExportResource: Resource<TelemetryExport> = defineResource<TelemetryExport>({
  ...brambleGroup,
  kind: "TelemetryExport",
  plural: "telemetryexports",
  usedBy: "the leader publishes the public topics on their brokers",
  namespaced: false,
  schema: telemetryExportSchema,
  columns: [nameColumn, addressColumn, ageColumn, deliveryColumn],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: ({ spec }) => validateDestination(spec, brokerSchemes),
});
