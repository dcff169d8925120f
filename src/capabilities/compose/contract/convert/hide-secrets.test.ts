import { describe, expect, it } from "vitest";
import { listMovedConfigMaps } from "#migrations/contract/moved-variables.ts";
import { converted, loaded } from "#test/support/capabilities/compose/contract/converted.ts";
import { convertProject } from "./convert-project.ts";
import { adaptProjectToNamespace } from "./fit-project.ts";

const variables = 'PW=hunter2\nQUOTED="it\'s"\nWEB_PORT=81\nOFF=false';

function convertService(fields: string, files: Readonly<Record<string, string>> = {}) {
  const result = converted({ "compose.yaml": `services:\n  db: {image: db, ${fields}}`, ".env": variables, ...files });
  const data = Object.entries<string>(result.find("Secret", "db-environment")?.data ?? {});
  const hidden = Object.fromEntries(data.map(([key, value]) => [key, atob(value)]));
  const { metadata, spec } = result.template("db");
  return { ...result, hidden, annotations: metadata.annotations, container: spec.containers[0] };
}

const script = (name: string) => `eval "\${BRAMBLE_SECRET_${name}?}" >/dev/null 2>&1`;

describe("a value", () => {
  it("of a variable goes into the Secret, and the pod shows only its name", () => {
    const fields = "environment: [Connection=Host=db;P=$PW, MODE=fast], env_file: more.env";
    const { hidden, container } = convertService(fields, { "more.env": "odd[0]=y" });
    expect(hidden).toEqual({ Connection: "Host=db;P=hunter2", MODE: "fast", BRAMBLE_SECRET_1: "y" });
    expect(container.env).toMatchObject([
      { name: "odd[0]", value: "$(BRAMBLE_SECRET_1)" },
      { name: "Connection", valueFrom: { secretKeyRef: { name: "db-environment", key: "Connection" } } },
      { name: "MODE", valueFrom: { secretKeyRef: { key: "MODE" } } },
    ]);
  });

  it("in a command goes into the Secret word by word", () => {
    const { hidden, container } = convertService("command: redis-server '' --requirepass=abc");
    expect(container.args).toEqual(["$(BRAMBLE_SECRET_1)", "", "$(BRAMBLE_SECRET_2)"]);
    expect(hidden).toEqual({ BRAMBLE_SECRET_1: "redis-server", BRAMBLE_SECRET_2: "--requirepass=abc" });
  });

  it("in a health check or a hook runs without output", () => {
    const { hidden, container } = convertService(
      `healthcheck: {test: [CMD, ping, -pabc]}, pre_stop: [{command: [save, all], environment: [AS=$QUOTED]}],
      labels: {bramble.io/before-copy: '["dump", "$PW"]'}`,
    );
    expect(container.readinessProbe.exec.command).toEqual(["/bin/sh", "-c", script("HEALTHCMD")]);
    expect(container.lifecycle.preStop.exec.command).toEqual(["/bin/sh", "-c", script("PRE_STOP_1_CMD")]);
    expect(hidden).toEqual({
      BRAMBLE_SECRET_HEALTHCMD: "'ping' '-pabc'",
      BRAMBLE_SECRET_PRE_STOP_1_CMD: "AS='it'\\''s' 'save' 'all'",
      BRAMBLE_SECRET_BEFORE_COPY_CMD: "'dump' 'hunter2'",
    });
  });

  it("of a label stays only if something in the fleet may read it", () => {
    const watchtower = "com.centurylinklabs.watchtower";
    const labels = `widget.key=abc, prometheus.io/port=81, a.example/key=$PW, ${watchtower}.enable=$OFF, ${watchtower}.lifecycle.pre-update=dump`;
    const { annotations, notes } = convertService(`labels: [${labels}]`);
    expect(annotations).toEqual({
      "widget.key": "(hidden)",
      "prometheus.io/port": "81",
      [`${watchtower}.enable`]: "false",
      [`${watchtower}.lifecycle.pre-update`]: "(hidden)",
    });
    expect(notes.join()).toContain("compose.yaml:2: this label is left out");
  });

  it("from .env is quoted as it is written", () => {
    expect(() => convertService("read_only: $PW")).toThrow(
      'read_only is "$PW" with its variables: write true or false',
    );
  });

  describe("that the dashboard has moved to a ConfigMap", () => {
    function adapt(stored: string, isForced = false) {
      const file = "services: {db: {image: db, environment: [ROOM=hunter2]}}";
      const workload = converted(file).find("Deployment", "db");
      const valueFrom = { configMapKeyRef: { name: "db-variables", key: "ROOM" } };
      workload.spec.template.spec.containers[0].env = [{ name: "ROOM", valueFrom }];
      const live = [workload, ...listMovedConfigMaps(workload).map((each) => ({ ...each, data: { ROOM: stored } }))];
      const options = { live, earlier: [], isForced, force: "--force", isFile: () => false };
      const { objects, notes } = adaptProjectToNamespace(convertProject(loaded(file), {}), options);
      const find = (kind: string) => objects.find(({ object }) => object.kind === kind)?.object;
      expect(find("Deployment")?.["spec"]).toMatchObject(workload.spec);
      return { data: find("ConfigMap")?.["data"], notes };
    }

    it("stays there while it is the same, with a warning", () => {
      const { data, notes } = adapt("hunter2");
      expect(data).toEqual({ ROOM: "hunter2" });
      expect(notes.map(({ text }) => text).filter((text) => text.includes("ROOM"))).toEqual([
        expect.stringContaining("has moved ROOM to the ConfigMap db-variables"),
      ]);
    });

    it("is changed there only by force", () => {
      expect(() => adapt("old")).toThrow("If its new value is no secret, use --force");
      expect(adapt("old", true).data).toEqual({ ROOM: "hunter2" });
    });
  });
});

it("a mounted folder does not take the name of the Secret with the variables", () => {
  const fields = "environment: [PW], volumes: [./environment:/etc/app:ro]";
  const { names } = convertService(fields, { "environment/a": "1" });
  expect(names).toEqual(expect.arrayContaining(["Secret db-environment", "Secret db-environment-files"]));
});
