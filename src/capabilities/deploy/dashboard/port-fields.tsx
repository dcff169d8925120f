/** The fields for an application's ports, and for the way in which others reach them. */
import { ListField, SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import type { Draft } from "#dashboard/parts/form/use-draft.ts";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { UsageError } from "#lib/errors.ts";
import { type ChosenPort, chooseServicePorts, type HeldPorts, noHeldPorts } from "../contract/choose-ports.ts";
import { chooseApplicationName, emptyPortRow, type ImageForm } from "../contract/image-form.ts";
import { listHeldPorts, readPortFacts } from "./held-ports.ts";

const everyMs = 15_000;

const protocols = [
  { value: "TCP", words: "TCP" },
  { value: "UDP", words: "UDP" },
] as const;

const reaches = [
  { value: "lan", words: "From the local network" },
  { value: "fleet", words: "Only from other applications" },
  { value: "host", words: "On the board's own network" },
] as const;

interface PortFieldsProps {
  readonly draft: Draft<ImageForm>;
  /** The form of an edited application, as it was opened. */
  readonly before: ImageForm | undefined;
}

export function PortFields({ draft, before }: PortFieldsProps) {
  const { value, set } = draft;
  const name = chooseApplicationName(value);
  const facts = useAnswer(readPortFacts, "", everyMs).value;
  const held = facts === undefined ? noHeldPorts : listHeldPorts(facts, value, before);
  const chosen = tryChoosingPorts(value, held);
  const findChosen = (port: string, protocol: string) =>
    chosen.find((each) => each.containerPort === Number(port) && each.protocol === protocol);
  return (
    <>
      <ListField
        label="Ports"
        noun="port"
        emptyRow={emptyPortRow}
        value={value.ports}
        onChange={(ports) => set({ ports })}
      >
        {(row, setRow, index) => (
          <>
            <TextField
              name={`ports.${index}.port`}
              label="Port in the container"
              value={row.port}
              onChange={(port) => setRow({ port })}
            />
            {value.reach === "lan" && (
              <TextField
                name={`ports.${index}.lanPort`}
                label="Port on the network"
                placeholder={String(findChosen(row.port, row.protocol)?.servicePort ?? "the same, if free")}
                value={row.lanPort}
                onChange={(lanPort) => setRow({ lanPort })}
              />
            )}
            <SelectField
              label="Protocol"
              options={protocols}
              value={row.protocol}
              onChange={(protocol) => setRow({ protocol })}
            />
          </>
        )}
      </ListField>
      {chosen.map(
        ({ containerPort, servicePort, protocol, avoided }) =>
          avoided !== undefined && (
            <p key={`${servicePort}/${protocol}`} class="notice tone-busy" role="status">
              Port {containerPort} is taken by {avoided}, so the application gets port {servicePort} on the network.
            </p>
          ),
      )}
      <SelectField
        label="Reachable"
        hint={describeReach(value.reach, name, held)}
        options={reaches}
        value={value.reach}
        onChange={(reach) => set({ reach })}
      />
      <SiteFields draft={draft} />
    </>
  );
}

function SiteFields({ draft: { value, set } }: Pick<PortFieldsProps, "draft">) {
  const offered = `${chooseApplicationName(value) || "notes"}.local`;
  const ports = value.ports.filter(({ port, protocol }) => protocol === "TCP" && port.trim() !== "");
  const isDeep = /\..+\.local$/i.test(value.hostName.trim());
  const offer = (
    <button type="button" class="button small" onClick={() => set({ hostName: offered })}>
      Use {offered}
    </button>
  );
  return (
    <div class="form-row">
      <TextField
        name="hostName"
        label="Host name"
        hint={
          <>
            {isDeep
              ? "Linux and Windows do not find a name with several words before .local."
              : "For a web site: an address without a port. A name in .local needs no entry in your router."}{" "}
            {(value.hostName === "" || isDeep) && chooseApplicationName(value) !== "" && offer}
          </>
        }
        value={value.hostName}
        onChange={(hostName) => set({ hostName })}
      />
      {value.hostName !== "" && (ports.length > 1 || value.webPort !== "") && (
        <TextField
          name="webPort"
          label="Port of the web site"
          hint="The port in the container."
          placeholder={ports[0]?.port}
          value={value.webPort}
          onChange={(webPort) => set({ webPort })}
        />
      )}
    </div>
  );
}

/** Returns no ports for wrong input, whose message is in the form's preview. */
function tryChoosingPorts(form: ImageForm, held: HeldPorts): readonly ChosenPort[] {
  try {
    return chooseServicePorts(form, held);
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}

function describeReach(reach: ImageForm["reach"], name: string, { hasLanRange }: HeldPorts): string {
  switch (reach) {
    case "lan":
      return `Every machine on the network can open these ports, at ${hasLanRange ? "an address of the application's own" : "the boards' addresses"}.`;
    case "fleet":
      return `Pods reach these ports under the application's name${name === "" ? "" : `, ${name}`}.`;
    case "host":
      return "The application shares its board's address and all its ports. Programs that use broadcasts or mDNS need this.";
  }
}
