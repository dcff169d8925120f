/** MQTT discovery for Home Assistant: the fleet, each board and each application is a device with one retained message. */
import type { Node } from "#api/kinds/node.ts";
import type { NodeMetrics } from "#protocol/telemetry/node-telemetry.ts";
import { discoveryRoot, type TelemetryTopic, telemetryTopic } from "#protocol/telemetry/topics.ts";
import { verdictStates } from "#protocol/telemetry/verdict.ts";

type WorkloadTopic = TelemetryTopic & { readonly about: "workload" };

/** Matches the discovery topics of all devices, also those of other programs. */
export const discoveryFilter = `${discoveryRoot}/device/+/config`;

/** Begins the key of a container's update entity among the components of its device. */
export const updateEntityPrefix = "update_";

/** Returns the Home Assistant discovery topic of a board (by name), a workload or, without `subject`, the fleet. */
export function discoveryTopic(fleet: string, subject?: string | WorkloadTopic): string {
  return `${discoveryRoot}/device/${deviceId(fleet, subject)}/config`;
}

export function isDiscoveryOf(fleet: string, topic: string): boolean {
  return topic === discoveryTopic(fleet) || topic.startsWith(`${discoveryRoot}/device/${deviceId(fleet)}_`);
}

export function fleetDiscovery(fleet: string, version: string) {
  const id = deviceId(fleet);
  const state_topic = telemetryTopic(fleet, { about: "fleet" });
  return {
    device: { identifiers: [id], name: `Fleet ${fleet}`, manufacturer: "Bramble", sw_version: version },
    origin: { name: "Bramble", sw_version: version },
    availability_topic: telemetryTopic(fleet, { about: "fleetAvailability" }),
    components: {
      problem: {
        platform: "binary_sensor",
        unique_id: `${id}_fleet_problem`,
        name: "Problem",
        device_class: "problem",
        state_topic,
        value_template: "{{ 'ON' if value_json.problems > 0 else 'OFF' }}",
      },
      problems: {
        platform: "sensor",
        unique_id: `${id}_fleet_problems`,
        name: "Problems",
        state_class: "measurement",
        state_topic,
        value_template: "{{ value_json.problems }}",
      },
    },
  };
}

/** `updated` has the containers that get an update entity. */
export function applicationDiscovery(
  fleet: string,
  version: string,
  workload: WorkloadTopic,
  updated: readonly string[] = [],
) {
  const id = deviceId(fleet, workload);
  const { namespace, name } = workload;
  const topic = telemetryTopic(fleet, workload);
  return {
    device: {
      identifiers: [id],
      name: namespace === "default" ? name : `${namespace}/${name}`,
      manufacturer: "Bramble",
      model: "Application",
      via_device: deviceId(fleet),
    },
    origin: { name: "Bramble", sw_version: version },
    availability_topic: telemetryTopic(fleet, { about: "fleetAvailability" }),
    components: {
      state: {
        platform: "sensor",
        unique_id: `${id}_state`,
        name: "State",
        device_class: "enum",
        options: verdictStates,
        state_topic: topic,
        value_template: "{{ value_json.verdict.state }}",
        json_attributes_topic: topic,
        json_attributes_template: "{{ value_json.verdict | tojson }}",
      },
      ...Object.fromEntries(
        updated.map((container) => [`${updateEntityPrefix}${container}`, buildUpdateEntity(id, topic, container)]),
      ),
    },
  };
}

/** The entity has no command topic, and so no install button: the public topics are read-only. */
function buildUpdateEntity(id: string, topic: string, container: string) {
  return {
    platform: "update",
    unique_id: `${id}_update_${container}`,
    name: `Image of ${container}`,
    state_topic: topic,
    value_template:
      `{% for each in value_json.updates | default([]) if each.container == '${container}' %}` +
      "{{ {'installed_version': each.installed, 'latest_version': each.latest} | tojson }}{% endfor %}",
  };
}

/** Builds a board's discovery message. Optional sensors are included only if `metrics` has their values. */
export function boardDiscovery(
  fleet: string,
  version: string,
  node: Node,
  { metrics, hasWill }: { readonly metrics: NodeMetrics | undefined; readonly hasWill: boolean },
) {
  const fleetAvailability = telemetryTopic(fleet, { about: "fleetAvailability" });
  const { name, labels } = node.metadata;
  const topic = (what: "availability" | "status" | "metrics") =>
    telemetryTopic(fleet, { about: "node", node: name, what });
  const id = deviceId(fleet, name);
  const sensor = (key: string, rest: Record<string, unknown>) => ({
    platform: "sensor",
    unique_id: `${id}_${key}`,
    state_topic: topic("metrics"),
    state_class: "measurement",
    ...rest,
  });
  const percent = { unit_of_measurement: "%", suggested_display_precision: 0 };
  return {
    device: {
      identifiers: [id],
      name,
      manufacturer: "Bramble",
      model: labels?.["bramble.io/board-model"] ?? node.status.nodeInfo.architecture,
      sw_version: node.status.nodeInfo.kubeletVersion,
    },
    origin: { name: "Bramble", sw_version: version },
    // Add the fleet's availability. Otherwise a user's broker would show stale states when all voters are off.
    ...(hasWill
      ? { availability: [{ topic: topic("availability") }, { topic: fleetAvailability }], availability_mode: "all" }
      : { availability_topic: topic("availability") }),
    components: {
      cpu: sensor("cpu", {
        ...percent,
        name: "CPU",
        icon: "mdi:chip",
        value_template: "{{ (value_json.cpuShare | default(0)) * 100 }}",
      }),
      memory: sensor("memory", {
        ...percent,
        name: "Memory",
        icon: "mdi:memory",
        value_template: usedPercentTemplate("memory"),
      }),
      disk: sensor("disk", { ...percent, name: "Disk", icon: "mdi:sd", value_template: usedPercentTemplate("disk") }),
      ...(metrics?.temperatureCelsius !== undefined && {
        temperature: sensor("temperature", {
          name: "Temperature",
          device_class: "temperature",
          unit_of_measurement: "°C",
          value_template: "{{ value_json.temperatureCelsius }}",
        }),
      }),
      ...(metrics?.underVoltage !== undefined && {
        under_voltage: {
          platform: "binary_sensor",
          unique_id: `${id}_under_voltage`,
          name: "Under-voltage",
          device_class: "problem",
          state_topic: topic("metrics"),
          value_template: "{{ 'ON' if value_json.underVoltage else 'OFF' }}",
        },
      }),
      not_ready: {
        platform: "binary_sensor",
        unique_id: `${id}_not_ready`,
        name: "Not ready",
        device_class: "problem",
        state_topic: topic("status"),
        value_template: "{{ 'OFF' if value_json.ready else 'ON' }}",
      },
    },
  };
}

function usedPercentTemplate(field: "memory" | "disk"): string {
  return `{{ value_json.${field}.usedBytes / value_json.${field}.totalBytes * 100 }}`;
}

/** Builds a Home Assistant device id, which allows no dots. Names have no underscores, so the ids stay unique. */
function deviceId(fleet: string, subject?: string | WorkloadTopic): string {
  const names =
    typeof subject === "object" ? [subject.namespace, subject.resource, subject.name] : [subject ?? []].flat();
  return ["bramble", fleet, ...names].join("_").replaceAll(".", "_");
}
