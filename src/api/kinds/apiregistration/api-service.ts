import type { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { conditionStatusSchema, findCondition } from "../../meta/condition.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { bytes, define, definitionPrefix, flag, int32Value, mergeList, requiredText, text } from "../../meta/schema.ts";
import { time } from "../../meta/time.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { pathSegment } from "../../validation/names.ts";
import { validateApiService } from "./validate-api-service.ts";

const prefix = definitionPrefix.apiregistration;

const apiServiceConditionSchema = define(`${prefix}.APIServiceCondition`, "A condition of the API.", {
  type: requiredText,
  status: conditionStatusSchema,
  lastTransitionTime: time,
  reason: text,
  message: text,
});
export type ApiServiceCondition = z.infer<typeof apiServiceConditionSchema>;

const apiServiceSchema = define(
  `${prefix}.APIService`,
  "Names the server of one version of an API group.",
  {
    ...typeMeta("apiregistration.k8s.io/v1", "APIService"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.APIServiceSpec`,
      "Which API it is, and who serves it.",
      {
        service: define(
          `${prefix}.ServiceReference`,
          "The Service of an extension.",
          { namespace: text, name: text, port: int32Value.default(443) },
          { port: "A port of the Service; 443 by default." },
        ).optional(),
        group: text,
        version: text,
        insecureSkipTLSVerify: flag,
        caBundle: bytes.optional(),
        groupPriorityMinimum: int32Value.default(0),
        versionPriority: int32Value.default(0),
      },
      {
        service: "The Service to which requests are passed on. Without it, the API server itself serves the API.",
        insecureSkipTLSVerify: "Accepts any certificate of the Service.",
        caBundle: "The authorities that may have signed the Service's certificate, as PEM.",
        groupPriorityMinimum: "Groups with higher numbers come first when clients look for a kind.",
        versionPriority: "Versions with higher numbers are preferred within their group.",
      },
    ),
    status: define(`${prefix}.APIServiceStatus`, "Whether the API can be used.", {
      conditions: mergeList(apiServiceConditionSchema, "type").optional(),
    }).prefault({}),
  },
  { status: "Whether the API can be used; written by the fleet." },
);
export type ApiService = z.infer<typeof apiServiceSchema>;

export const localCondition: ApiServiceCondition = {
  type: "Available",
  status: "True",
  reason: "Local",
  message: "Local APIServices are always available",
};

export const apiServiceResource: Resource<ApiService> = defineResource<ApiService>({
  group: "apiregistration.k8s.io",
  version: "v1",
  kind: "APIService",
  plural: "apiservices",
  categories: ["api-extensions"],
  namespaced: false,
  schema: apiServiceSchema,
  nameRule: pathSegment,
  columns: [
    nameColumn,
    {
      name: "Service",
      description: "The Service that serves the API; Local for the API server itself.",
      cell: ({ spec: { service } }) => (service === undefined ? "Local" : `${service.namespace}/${service.name}`),
    },
    { name: "Available", description: "Whether the API can be used.", cell: formatAvailability },
    ageColumn,
  ],
  initialStatus: ({ metadata, spec }) =>
    spec.service === undefined
      ? { conditions: [{ ...localCondition, lastTransitionTime: metadata.creationTimestamp }] }
      : {},
  validate: validateApiService,
});

function formatAvailability({ status }: ApiService): string {
  const { status: is = "Unknown", reason = "" } = findCondition(status.conditions, "Available") ?? {};
  return is === "True" || reason === "" ? is : `${is} (${reason})`;
}
