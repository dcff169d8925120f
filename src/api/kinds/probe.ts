/** Probes and lifecycle hooks of a container. */
import { z } from "zod";
import { intOrStringSchema } from "../meta/int-or-string.ts";
import {
  define,
  definitionPrefix,
  int32,
  int32Value,
  int64,
  int64Value,
  requiredText,
  text,
  textList,
} from "../meta/schema.ts";

const prefix = definitionPrefix.core;

const execActionSchema = define(
  `${prefix}.ExecAction`,
  "Runs a command in the container.",
  { command: textList },
  {
    command: "The program and its arguments; no shell is involved. Exit status 0 is success.",
  },
);

const httpGetActionSchema = define(
  `${prefix}.HTTPGetAction`,
  "Asks the container over HTTP.",
  {
    path: z.string().default("/"),
    port: intOrStringSchema,
    host: text,
    scheme: z.enum(["HTTP", "HTTPS"]).default("HTTP"),
    httpHeaders: z
      .array(
        define(`${prefix}.HTTPHeader`, "A header of the request.", {
          name: requiredText,
          value: z.string().default(""),
        }),
      )
      .optional(),
  },
  { host: "The address to connect to; by default the pod's own.", port: "The port's number or name." },
);

const tcpSocketActionSchema = define(`${prefix}.TCPSocketAction`, "Opens a TCP connection to the container.", {
  port: intOrStringSchema,
  host: text,
});

const handlers = {
  exec: execActionSchema.optional(),
  httpGet: httpGetActionSchema.optional(),
  tcpSocket: tcpSocketActionSchema.optional(),
};

export const probeSchema = define(
  `${prefix}.Probe`,
  "A health check that runs on a container at intervals.",
  {
    ...handlers,
    grpc: define(`${prefix}.GRPCAction`, "Asks the container's gRPC health service.", {
      port: int32Value,
      service: z.string().default(""),
    }).optional(),
    initialDelaySeconds: int32,
    timeoutSeconds: int32Value.default(1),
    periodSeconds: int32Value.default(10),
    successThreshold: int32Value.default(1),
    failureThreshold: int32Value.default(3),
    terminationGracePeriodSeconds: int64,
  },
  {
    initialDelaySeconds: "The time from the container's start to the first check.",
    timeoutSeconds: "How long a check may take.",
    periodSeconds: "The time between two checks.",
    successThreshold: "How many successful checks in a row make a failed probe pass again.",
    failureThreshold: "How many failures in a row count as failed.",
  },
);
export type Probe = z.infer<typeof probeSchema>;

const lifecycleHandlerSchema = define(
  `${prefix}.LifecycleHandler`,
  "An action that runs when a container starts or stops.",
  {
    ...handlers,
    sleep: define(`${prefix}.SleepAction`, "Waits.", { seconds: int64Value.default(0) }).optional(),
  },
);
export type LifecycleHandler = z.infer<typeof lifecycleHandlerSchema>;

export const lifecycleSchema = define(
  `${prefix}.Lifecycle`,
  "What is done right after a container's start and right before its end.",
  { postStart: lifecycleHandlerSchema.optional(), preStop: lifecycleHandlerSchema.optional(), stopSignal: text },
  {
    postStart: "Runs right after the start; if it fails, the container is stopped.",
    preStop: "Runs before the container is asked to stop, within the pod's grace period.",
  },
);
