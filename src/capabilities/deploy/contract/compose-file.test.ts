// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the variables of Compose and of shells
import { describe, expect, it } from "vitest";
import { ComposeError } from "#capabilities/compose/contract/notes.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { checkForm } from "./check-form.ts";
import { chooseServicePorts, type HeldPorts, noHeldPorts } from "./choose-ports.ts";
import { findField } from "./find-field.ts";
import { chooseApplicationName, emptyImageForm, type ImageForm, type PortRow } from "./image-form.ts";
import type { KnownBoard } from "./placement.ts";
import { readCompose } from "./read-compose.ts";
import { writeCompose } from "./write-compose.ts";

const boards: readonly KnownBoard[] = [
  { name: "b1", labels: { "kubernetes.io/hostname": "b1", room: "shed" }, devices: ["zigbee"] },
  { name: "b2", labels: { "kubernetes.io/hostname": "b2" }, devices: [] },
];
const heldPorts: HeldPorts = {
  onEveryBoard: new Map([
    ["80/TCP", "the fleet's web sites"],
    ["8080/TCP", "the Service default/shop"],
  ]),
  onSomeBoards: new Map([["1883/TCP", "the application broker"]]),
  hasLanRange: false,
};
const fleet = { heldPorts, boards, heldNames: new Map([["shop.local", "the Ingress default/shop"]]) };

const tcp = (port: string, lanPort = ""): PortRow => ({ port, lanPort, protocol: "TCP" });
const variable = (name: string, value = "1", isSecret = false) => ({ name, value, isSecret });
const folder = (path: string, source = "", gibibytes = "") => ({ path, source, gibibytes });
const fill = (fields: Partial<ImageForm>): ImageForm => ({ ...emptyImageForm, image: "web:1", ...fields });
const write = (fields: Partial<ImageForm>) => writeCompose(checkForm(fill(fields), fleet));

function convert(fields: Partial<ImageForm>) {
  const { compose, secrets } = write(fields);
  return converted({ "compose.yaml": compose, "secrets.env": secrets }, { namespace: "default" });
}

describe("the form's Compose file", () => {
  it("is short for an image and a port, and gives a Service and a Deployment", () => {
    const fields = { image: " web:1 ", ports: [tcp(" 3000 "), tcp("")] };
    expect(write(fields).compose).toBe(`name: web
services:
  web:
    image: web:1
    ports:
      - 3000:3000
    labels:
      bramble.io/network: fleet
    restart: unless-stopped
`);
    const { names, find, notes } = convert(fields);
    expect([names, notes]).toEqual([["Service web", "Deployment web"], []]);
    expect(find("Service", "web").spec).toMatchObject({
      type: "LoadBalancer",
      ports: [{ port: 3000, targetPort: 3000 }],
    });
  });

  it.each([" <b>$HOME ${A} $$ ", 'it\'s "x" \\n \\', "a\nb # c", "yes", "022", "1_000", "22:22", "1e3", "", "ü😀"])(
    "passes on the value %j as typed, and keeps a secret one out of the file",
    (value) => {
      const variables = [variable("PLAIN", value), variable("HOME", value, true), variable("a.b", "hidden", true)];
      const { data } = convert({ variables }).find("Secret", "web-environment");
      expect([data.PLAIN, data.HOME].map((each) => Buffer.from(each, "base64").toString())).toEqual([value, value]);
      expect(write({ variables }).compose).not.toContain("hidden");
      expect(readCompose(write({ variables }), "default")?.variables).toEqual(variables);
    },
  );

  it("has claims, a device at its path, and a command that nothing expands", () => {
    const { find, template, notes } = convert({
      folders: [folder("/data/", "", "0,5"), folder("/var/my files")],
      device: "zigbee",
      devicePath: "/dev/ttyA",
      command: "sh -c 'echo $(date) $A'",
    });
    expect(find("PersistentVolumeClaim", "web-data").spec.resources.requests.storage).toBe("512Mi");
    expect(find("PersistentVolumeClaim", "web-var-my-files")).toBeDefined();
    expect(template("web").metadata.annotations["devices.bramble.io/zigbee"]).toBe("/dev/ttyA");
    expect(template("web").spec.containers[0]).toMatchObject({
      args: [1, 2, 3].map((number) => `$(BRAMBLE_SECRET_${number})`),
      volumeMounts: [{ mountPath: "/data" }, { mountPath: "/var/my files" }],
      resources: { limits: { "devices.bramble.io/zigbee": 1 } },
    });
    expect(atob(find("Secret", "web-environment").data.BRAMBLE_SECRET_3)).toBe("echo $(date) $A");
    expect(notes).toEqual([]);
    expect(convert({ device: "zigbee" }).template("web").metadata.annotations).toEqual({
      "bramble.io/network": "fleet",
    });
  });

  it("gives a host name an Ingress to the container's port", () => {
    const { find, notes } = convert({ ports: [tcp("80"), tcp("90")], hostName: " Notes.local " });
    const [{ host, http }] = find("Ingress", "web").spec.rules;
    expect([host, notes]).toEqual(["notes.local", []]);
    expect(find("Service", http.paths[0].backend.service.name).spec.ports).toEqual([{ port: 80 }]);
  });

  it.each<[Partial<ImageForm>, string, RegExp]>([
    [{ placement: "all" }, "DaemonSet", /^(?!.*nodeSelector)/],
    [{ placement: "chosen", boards: ["b2"] }, "Deployment", /"nodeSelector":\{"kubernetes.io\/hostname":"b2"\}/],
    [{ placement: "chosen", boards: ["b2", "b1"] }, "DaemonSet", /"operator":"In","values":\["b1","b2"\]/],
    [{ placement: "label", selector: "room=shed" }, "DaemonSet", /"nodeSelector":\{"room":"shed"\}/],
    [{ placement: "label", selector: "!room" }, "DaemonSet", /\{"key":"room","operator":"DoesNotExist"\}/],
  ])("places %j with a %s, which needs no host port", (fields, kind, rule) => {
    const { find } = convert({ ...fields, ports: [tcp("3000")] });
    expect(JSON.stringify(find(kind, "web").spec)).toMatch(rule);
    expect(JSON.stringify(find(kind, "web").spec)).not.toContain("hostPort");
    expect(find("Service", "web").spec.externalTrafficPolicy).toBe(kind === "DaemonSet" ? "Local" : undefined);
    expect(readCompose(write(fields), "default")).toMatchObject({ ...fields, boards: fields.boards?.toSorted() ?? [] });
  });

  it.each(["fleet", "host"] as const)("opens the ports of the reach %s to other applications", (reach) => {
    const { names, find, template } = convert({ reach, ports: [tcp("5432")] });
    expect(names).toEqual(["Service web", "Deployment web"]);
    expect(find("Service", "web").spec).toMatchObject({ type: "ClusterIP", ports: [{ port: 5432 }] });
    expect(template("web").spec.hostNetwork).toBe(reach === "host" || undefined);
  });

  it("keeps the scheme of a port that has moved", () => {
    expect(convert({ ports: [tcp("1883")] }).find("Service", "web").spec.ports).toMatchObject([
      { port: 1884, appProtocol: "tcp" },
    ]);
  });

  it.each<[Partial<ImageForm>, string, string]>([
    [{ image: "" }, "image", "Enter the name of an image"],
    [{ image: "docker run <b>" }, "image", "name is not valid"],
    [{ name: "My App" }, "name", "must begin with a letter"],
    [{ name: "a".repeat(47) }, "name", "at most 46"],
    [{ namespace: "../x" }, "namespace", "Choose a namespace"],
    [{ ports: [tcp(""), tcp("8080:80")] }, "ports.1.port", '"8080:80" is not a port'],
    [{ ports: [tcp("65536")] }, "ports.0.port", "is not a port"],
    [{ ports: [tcp("", "81")] }, "ports.0.port", "on which the program in the container listens"],
    [{ ports: [tcp("80", "8080")] }, "ports.0.lanPort", "Port 8080 is taken by the Service default/shop"],
    [{ ports: [tcp("1", "81"), tcp("2", "81")] }, "ports.1.lanPort", "taken by another row"],
    [{ ports: [tcp("80")], reach: "host" }, "ports.0.port", "Port 80 is taken by the fleet's web sites"],
    [{ hostName: "web.local" }, "hostName", "leads to a TCP port"],
    [{ hostName: "http://web.local", ports: [tcp("81")] }, "hostName", "only a host name"],
    [{ hostName: "shop.local", ports: [tcp("81")] }, "hostName", "taken by the Ingress default/shop"],
    [{ variables: [variable("")] }, "variables.0.name", "no name"],
    [{ variables: [variable("A=1")] }, "variables.0.name", "cannot be the name"],
    [{ variables: [variable("A"), variable("A", "2", true)] }, "variables.1.name", "two variables named A"],
    [{ folders: [folder("./data:/data")] }, "folders.0.path", "one full path"],
    [{ folders: [folder("/")] }, "folders.0.path", "one full path"],
    [{ folders: [folder("/a"), folder("/a/")] }, "folders.1.path", "two rows"],
    [{ folders: [folder("/a", "./a")] }, "folders.0.source", "name of a volume"],
    [{ folders: [folder("/a", "", "0")] }, "folders.0.gibibytes", "size"],
    [{ placement: "chosen" }, "boards", "at least one board"],
    [{ placement: "label" }, "selector", "Enter the boards' label"],
    [{ placement: "label", selector: "a b" }, "selector", "label is not valid"],
    [{ placement: "label", selector: "room=attic" }, "selector", "No board matches"],
    [{ device: "zigbee", placement: "all" }, "device", "missing on b2. Choose boards that have it: b1"],
    [{ device: "camera" }, "device", "No board has the device camera"],
    [{ device: "/dev/ttyUSB0" }, "device", "not its path"],
    [{ device: "zigbee", devicePath: "/etc" }, "devicePath", "below /dev"],
    [{ command: "a && b" }, "command", "needs a shell"],
    [{ command: "echo 'a" }, "command", "not closed"],
    [{ more: "a: [" }, "more", "not valid YAML"],
    [{ more: "a: &x 1\nb: *x" }, "more", "alias"],
    [{ more: "privileged" }, "more", "key: value"],
    [{ more: "image: other" }, "more", "A field of the form sets image"],
  ])("is refused for %j, at the field %s", (fields, field, message) => {
    expect(() => write(fields)).toThrow(expect.objectContaining({ field, message: expect.stringContaining(message) }));
  });

  it.each<[Partial<ImageForm>, string]>([
    [{ more: "privilegd: true" }, "more"],
    [{ ports: [tcp("3000")], more: "ports: [x]" }, "more"],
    [{ more: "networks: [other]" }, "more"],
    [{ folders: [folder("/a", "a_b"), folder("/b", "a.b")] }, "folders.1.source"],
  ])("marks the converter's error for %j at the field %s", (fields, field) => {
    const findMarked = () => {
      try {
        return convert(fields);
      } catch (error) {
        if (!(error instanceof ComposeError)) throw error;
        return findField(write(fields).compose, { line: error.note.line, cause: error }, fill(fields));
      }
    };
    expect(findMarked()).toBe(field);
  });
});

describe("an edit", () => {
  function edit(compose: string, change: (form: ImageForm) => Partial<ImageForm>): string {
    const form = readCompose({ compose, secrets: "" }, "default");
    if (form === undefined) throw new Error("the form cannot show the file");
    return writeCompose(checkForm({ ...form, ...change(form) }, fleet), { compose, form }).compose;
  }

  it("turns gradual updates off and on, and keeps another policy", () => {
    const { compose } = write({ placement: "all" });
    expect(compose).not.toContain("rollout-policy");
    expect(write({ placement: "anywhere" }).compose).not.toContain("rollout-policy");
    const without = edit(compose, () => ({ isGradual: false }));
    expect(without).toBe(write({ placement: "all", isGradual: false }).compose);
    expect(edit(without, () => ({ image: "web:2" }))).toContain("bramble.io/rollout-policy: none");
    expect(edit(without, () => ({ isGradual: true }))).toBe(compose);
    const own = without.replace("none", "careful");
    expect(edit(own, () => ({ image: "web:2" }))).toBe(own.replace("web:1", "web:2"));
  });

  const byHand = `# My notes
x-owner: me
services:
  notes:
    image: notes:1 # pinned
    restart: always
    ports:
      - "3100:3000"
      - "127.0.0.1:9000:9000"
    environment:
      - TZ=\${TZ}
      - ROOM=shed
    volumes:
      - data:/data
      - ./notes.conf:/etc/notes.conf:ro
    mem_limit: 64m
volumes:
  data:
    name: shared
`;

  it("leaves a file as it is if nothing is changed, and otherwise keeps what the form does not know", () => {
    expect(edit(byHand, () => ({}))).toBe(byHand);
    const changed = edit(byHand, () => ({ ports: [tcp("8080", "3100")], variables: [variable("ROOM", "attic")] }));
    expect(changed).toBe(
      byHand
        .replace('"3100:3000"', "3100:8080")
        .replace('"127.0.0.1:9000:9000"', "127.0.0.1:9000:9000")
        .replace("- TZ=${TZ}\n      - ROOM=shed", () => "ROOM: attic\n      TZ: ${TZ}"),
    );
  });

  it("lets the host name follow a corrected port, and removes all of a removed setting", () => {
    const { compose } = write({ ports: [tcp("3000")], hostName: "web.local", folders: [folder("/a", "", "2")] });
    const corrected = edit(compose, () => ({ ports: [tcp("1880", "3000")] }));
    expect(converted(corrected).find("Service", "web-web-1880")).toBeDefined();
    expect(edit(compose, () => ({ hostName: "", folders: [] }))).toBe(write({ ports: [tcp("3000")] }).compose);
  });

  it.each([
    "services: {a: {image: a}, b: {image: b}}",
    "x-a: &a {image: a}\nservices: {a: *a}",
    "services: {a: {image: 'a:${TAG}'}}",
    "services: {a: {image: a, build: .}}",
    "services: {a: {image: a, ports: [80]}}",
    "services: {a: {image: a}}\n---\nservices: {b: {image: b}}",
  ])("needs the text for %j", (compose) => {
    expect(readCompose({ compose, secrets: "" }, "default")).toBeUndefined();
  });
});

it.each<[string, readonly PortRow[], HeldPorts, readonly number[]]>([
  ["the container's own", [tcp("3000")], noHeldPorts, [3000]],
  ["never 80 or 443", [tcp("80"), tcp("443")], noHeldPorts, [8080, 8443]],
  ["80 if the user asks for it", [tcp("80", "80")], noHeldPorts, [80]],
  ["the next free one", [tcp("80"), tcp("1883")], heldPorts, [8081, 1884]],
  ["not one that a later row asks for", [tcp("81"), tcp("90", "81")], heldPorts, [8081, 81]],
  ["free for another protocol", [{ ...tcp("80"), protocol: "UDP" }], heldPorts, [80]],
  ["free at an address of the Service's own", [tcp("8080")], { ...heldPorts, hasLanRange: true }, [8080]],
])("the port on the network is %s", (_, ports, held, expected) => {
  expect(chooseServicePorts({ ports, reach: "lan" }, held).map(({ servicePort }) => servicePort)).toEqual(expected);
});

it.each([
  ["nginx", "nginx"],
  ["registry.home:5000/nodered/node_red:4.0", "node-red"],
  [`ghcr.io/a/2048@sha256:${"a".repeat(64)}`, "app-2048"],
  [`${"a".repeat(45)}.b`, "a".repeat(45)],
  ["", ""],
])("the image %s gives the name %s", (image, name) => {
  expect(chooseApplicationName({ image, name: "" })).toBe(name);
});
