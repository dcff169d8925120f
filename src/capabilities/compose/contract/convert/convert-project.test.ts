import { describe, expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

const service = (lines: string) => `services:\n  a:\n    image: a\n    ${lines.replaceAll("\n", "\n    ")}\n`;
const claimsOf = ({ spec }: { spec: { volumes: { persistentVolumeClaim?: { claimName: string } }[] } }) =>
  spec.volumes.flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []).sort();

it("gives a container what its service says", () => {
  const { template, find, notes } = converted(
    service(`entrypoint: [sh, -c]
command: ["echo $$(date) $$$$"]
environment: {A: "$$(B)", DB_PASSWORD: hunter2}
user: "1000:20"
group_add: [dialout, 997]
cap_add: [cap_net_admin]
sysctls: [net.ipv4.ip_forward=1]
mem_limit: 1.5g
cpus: 0.5
tmpfs: /tmp:size=8m
shm_size: 128mb
stop_grace_period: 1m30s
devices: [/dev/ttyUSB0:/dev/ttyACM0]
healthcheck: {test: curl localhost, interval: 5s, retries: 9}`),
  );
  expect(notes).toEqual([]);
  expect(template("a").spec).toMatchObject({
    securityContext: { supplementalGroups: [20, 997], sysctls: [{ name: "net.ipv4.ip_forward", value: "1" }] },
    volumes: [{ emptyDir: { medium: "Memory", sizeLimit: "8Mi" } }, { emptyDir: { sizeLimit: "128Mi" } }],
    terminationGracePeriodSeconds: 90,
  });
  expect(template("a").spec.containers[0]).toMatchObject({
    command: ["$(BRAMBLE_SECRET_1)", "$(BRAMBLE_SECRET_2)"],
    args: ["$(BRAMBLE_SECRET_3)"],
    securityContext: { runAsUser: 1000, runAsGroup: 20, capabilities: { add: ["NET_ADMIN"] } },
    resources: {
      limits: { memory: "1536Mi", cpu: "500m", "devices.bramble.io/home-a-ttyusb0": 1 },
      requests: { memory: "0" },
    },
    readinessProbe: { periodSeconds: 5, failureThreshold: 9 },
  });
  const values = Object.values<string>(find("Secret", "a-environment").data).map(atob);
  expect(values).toEqual(["$(B)", "hunter2", "sh", "-c", "echo $(date) $$", "curl localhost"]);
  expect(find("Device", "home-a-ttyusb0").spec).toMatchObject({ path: "/dev/ttyUSB0", namespaces: ["home"] });
  expect(template("a").metadata.annotations["devices.bramble.io/home-a-ttyusb0"]).toBe("/dev/ttyACM0");
});

it.each([
  ["", "Deployment"],
  ['restart: "no"', "Job"],
  ["restart: on-failure:3", "Job"],
  ["restart: on-failure\nports: [80]", "Deployment"],
  ["deploy: {mode: global}", "DaemonSet"],
])("with %j, a service is a %s", (lines, kind) => {
  expect(converted(service(lines)).all.at(-1).kind).toBe(kind);
});

it("lets a pod wait for its dependencies, and runs one that must complete as a Job", () => {
  const { template, names } = converted(`services:
  app: {image: a, depends_on: {My_DB: {condition: service_healthy}, setup: {condition: service_completed_successfully}}}
  My_DB: {image: a, container_name: Postgres, healthcheck: {test: "true"}}
  setup: {image: a}`);
  expect(template("app").metadata.annotations).toEqual({ "bramble.io/starts-after": "my-db=healthy,setup=completed" });
  expect(names).toContainEqual(expect.stringMatching(/^Job setup-\w{6}$/));
});

it.each(["volumes: [/mnt/media:/media]", "ports: ['192.168.1.5:80:80']"])(
  "with %s, advises a choice of the board that also works from git, where there are no flags",
  (line) => {
    const advice = '"node.hostname == BOARD" in deploy.placement.constraints';
    expect(JSON.stringify(converted(service(line)).notes)).toContain(JSON.stringify(advice).slice(1, -1));
    const { template } = converted(service(`${line}\ndeploy: {placement: {constraints: [node.hostname == shed]}}`));
    expect(JSON.stringify(template("a").spec)).toContain('"shed"');
  },
);

describe("ports", () => {
  it("answer at every board, unless they name an address", () => {
    const { find, template } = converted(service("ports: [53:53, 53:53/udp, '127.0.0.1:81:80', 9000]"));
    expect(find("Service", "a-ports").spec).toMatchObject({
      type: "LoadBalancer",
      ports: [{ port: 53 }, { protocol: "UDP" }],
    });
    expect(find("Service", "a-any-ports").spec).toMatchObject({ type: "NodePort", ports: [{ port: 9000 }] });
    expect(template("a").spec.containers[0].ports).toEqual([{ containerPort: 80, hostPort: 81, hostIP: "127.0.0.1" }]);
  });

  it("are at localhost too if the file is applied on a board", () => {
    const { template, names } = converted(service("ports: [81:80]"), { board: "shed", isOnBoard: true });
    expect(names).toContain("Service a-ports");
    expect(template("a").spec.containers[0].ports).toEqual([{ containerPort: 80, hostPort: 81 }]);
    expect(JSON.stringify(template("a").spec.affinity.nodeAffinity)).toMatch(/^{"preferred.*"shed"/);
  });

  it("are at localhost for a service on the board's network", () => {
    const { template } = converted("services: {a: {image: a, network_mode: host}, b: {image: b, ports: [1883:1883]}}");
    expect(template("b").spec.containers[0].ports).toEqual([{ containerPort: 1883, hostPort: 1883 }]);
    expect([claimsOf(template("a")), claimsOf(template("b"))]).toEqual([["same-board"], ["same-board"]]);
  });

  it("belong to one pod for services that share a network", () => {
    const { template, find } = converted("services: {vpn: {image: a}, app: {image: b, network_mode: 'service:vpn'}}");
    expect(template("vpn").spec.containers).toMatchObject([{ name: "vpn" }, { name: "app" }]);
    expect(find("Service", "vpn").metadata.annotations).toEqual({ "bramble.io/aliases": "app" });
  });
});

describe("data", () => {
  it("ties all services that share some, also through a third one", () => {
    const { template } = converted(`volumes: {x: , y: , z: }
services:
  a: {image: a, volumes: [x:/x]}
  b: {image: a, volumes: [y:/y], deploy: {placement: {constraints: [node.labels.disk == ssd]}}}
  c: {image: a, volumes: [x:/x, y:/y]}
  d: {image: a, volumes: [z:/z, /etc/localtime:/etc/localtime]}
  e: {image: a, volumes: [/mnt/media:/media]}`);
    expect(["a", "b", "c", "d", "e"].map((name) => claimsOf(template(name)).join())).toEqual([
      "x,y",
      "x,y",
      "x,y",
      "z",
      "same-board",
    ]);
    expect(template("a").spec.nodeSelector).toEqual({ disk: "ssd" });
  });

  const files = {
    "compose.yaml": service("volumes: [./a.conf:/a.conf:ro, ./site:/site:ro, ./app/config:/config, ./app/data:/data]"),
    "a.conf": "a",
    "site/css/b.css": "b",
    "app/config/c.yaml": "c",
  };

  it("is used in place on a board", () => {
    const { template, names } = converted(files, { board: "shed", isOnBoard: true });
    expect(names).toEqual([
      "Namespace home",
      "Service a",
      "Service a-address",
      "NetworkPolicy a-networks",
      "Deployment a",
    ]);
    expect(template("a").spec.nodeSelector).toEqual({ "kubernetes.io/hostname": "shed" });
    expect(template("a").spec.volumes.at(-1).hostPath).toEqual({ path: "/srv/home/app/data" });
  });

  it("travels from a laptop as Secrets, whose change replaces the pod", () => {
    const { template, find, notes } = converted(files);
    expect(notes).toEqual([]);
    expect(find("Secret", "a-a-conf").data).toEqual({ "a.conf": btoa("a") });
    expect(template("a").spec.containers[0].volumeMounts).toEqual([
      { name: "a-conf", mountPath: "/a.conf", subPath: "a.conf", readOnly: true },
      { name: "site", mountPath: "/site", readOnly: true },
      { name: "folder-app", mountPath: "/config", subPath: "config" },
      { name: "folder-app", mountPath: "/data", subPath: "data" },
    ]);
    expect(template("a").metadata.annotations["bramble.io/copy-files"]).toBe("app-config=folder-app");
    expect(converted({ ...files, "a.conf": "b" }).template("a")).not.toEqual(template("a"));
  });
});

describe("Traefik's labels", () => {
  const labels = (more: string) =>
    service(
      `labels:\n  - traefik.http.routers.a.rule=(Host(\`a.example\`) || Host(\`b.example\`)) && PathPrefix(\`/x\`)\n  - traefik.http.services.a.loadbalancer.server.port=81\n${more}`,
    );

  it("become an Ingress, which replaces Traefik", () => {
    const { find, names } = converted(
      `${labels("")}  proxy: {image: "traefik:3", volumes: [/var/run/docker.sock:/s], ports: [80:80]}`,
    );
    const paths = [
      { path: "/x", pathType: "Prefix", backend: { service: { name: "a-web-81", port: { number: 81 } } } },
    ];
    expect(find("Ingress", "a").spec.rules).toEqual(
      ["a.example", "b.example"].map((host) => ({ host, http: { paths } })),
    );
    expect(names.join()).not.toContain("proxy");
  });

  it("do not open a site that a middleware may protect", () => {
    const { find, notes } = converted(labels("  - traefik.http.routers.a.middlewares=auth@file"));
    expect(find("Ingress", "a").metadata.annotations).toEqual({
      "traefik.ingress.kubernetes.io/router.middlewares": "auth@file",
    });
    expect(notes).toEqual([expect.stringContaining("compose.yaml:7: the site answers 503")]);
  });
});

it("names every key without an effect, with its line and a remedy", () => {
  const { notes } = converted(
    `${service(`logging: {driver: syslog}
x-mine: 1
deploy:
  update_config: {monitor: 5s}
volumes:
  - /var/run/docker.sock:/var/run/docker.sock
networks:
  lan: {ipv6_address: "fd00::2"}`)}networks: {lan: }\nvolumes: {old: }`,
  );
  expect(notes).toEqual([
    "compose.yaml:4: the logging driver syslog has no effect: boards keep the logs in files, which `bramble logs` reads",
    expect.stringMatching(/^compose.yaml:7: deploy.update_config.monitor has no effect: /),
    expect.stringMatching(/^compose.yaml:9: Docker's socket makes this service root on its board/),
    expect.stringMatching(/^compose.yaml:11: networks.lan.ipv6_address has no effect: /),
  ]);
});

it.each([
  [
    "services:\n  my_db: {image: a}\n  My.DB: {image: a}",
    "compose.yaml:3: the service My.DB and the service my_db (compose.yaml:2) would both be the Service my-db",
  ],
  [`${service("volumes: [a_b:/a, a-b:/b]")}volumes: {a_b: , a-b: }`, "would both be the PersistentVolumeClaim a-b"],
  [service("enviroment: {}"), "compose.yaml:4: enviroment is not a key of a service: did you mean environment?"],
  [service("mem_limit: much"), 'compose.yaml:4: mem_limit is "much": write a size'],
  [
    service("deploy: {placement: {constraints: [node.hostname==a, node.hostname==b]}}"),
    "services that share data run on one board",
  ],
  [
    `${service("volumes: [n:/n]")}volumes: {n: {driver_opts: {type: cifs}}}`,
    "compose.yaml:5: boards cannot mount this volume",
  ],
])("refuses with file, line and cause: %#", (file, message) => {
  expect(() => converted(file)).toThrow(message);
});

it("asks for an undo with failure_action: rollback, and refuses an unknown action", () => {
  const convert = (action: string) => converted(service(`deploy: {update_config: {failure_action: ${action}}}`));
  const { find, notes } = convert("rollback");
  expect(notes).toEqual([]);
  expect(find("Deployment", "a").metadata.annotations).toMatchObject({ "bramble.io/auto-rollback": "true" });
  expect(() => convert("undo")).toThrow("write rollback, pause or continue");
});
