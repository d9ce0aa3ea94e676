import type { JSX } from "preact";
import { request } from "../api/client";
import { type Fields, managementPath, queueLink } from "../api/queues";
import { go } from "../router";
import { visible } from "../ui/format";
import { ActionDialog } from "../ui/parts";
import { ChoiceField, TextField, useForm } from "./QueueFields";

interface Report { entities: [{ name: string; result: string; detail: string | null }] }

const destinations: Record<string, { field: string; label: string; hint: string } | null> = {
    "Webhook": { field: "endpoint", label: "URL", hint: "Its query is a secret, and is not shown again." },
    "Service Bus queue or topic": { field: "serviceBus", label: "Queue or topic", hint: "" },
    "Event hub": { field: "eventHub", label: "Event hub", hint: "An event hub is a Kafka topic." },
    "Pull delivery": null,
};

/** Creates a topic or a subscription, and opens its page. A declaration would replace an existing one, so a dry run comes first. */
async function create(fields: Fields): Promise<void> {
    const entry = Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ""));
    for (const isDryRun of [true, false]) {
        const [item] = (await request<Report>("POST", `${managementPath("event-grid")}?dry_run=${isDryRun}`, [entry])).entities;
        if (item.result !== "created") {
            throw new Error(item.result === "rejected" ? item.detail ?? "" : `${item.name} already exists.`);
        }

        if (!isDryRun) {
            go(queueLink("/", item.name.toLowerCase()));
        }
    }
}

export function CreateTopicDialog({ onClose }: { onClose: () => void }): JSX.Element {
    const [form, bind] = useForm({ topic: "", inputSchema: "" });
    return (
        <ActionDialog title="Create an Event Grid topic" act="Create" work={() => create(form)} done={`Created topic ${form.topic}`}
            onClose={onClose}>
            <TextField label="Name" required {...bind("topic")} />
            <ChoiceField label="Input schema" choices={["", "EventGridSchema", "CloudEventSchemaV1_0", "CustomEventSchema"]}
                {...bind("inputSchema")} />
            <p>By default, the topic accepts both Event Grid's schema and CloudEvents.</p>
        </ActionDialog>
    );
}

export function SubscribeDialog({ topic, onClose }: { topic: string; onClose: () => void }): JSX.Element {
    const [{ subscription, kind, target, deliverySchema, handshake, types, prefix, suffix }, bind] = useForm({
        subscription: "", kind: "Webhook", target: "", deliverySchema: "", handshake: "required", types: "", prefix: "", suffix: "",
    });
    const destination = destinations[kind];
    const isWebhook = destination?.field === "endpoint";
    const includedEventTypes = types.split(",").map((type) => type.trim()).filter(Boolean);
    const subscribe = () => create({
        topic,
        subscription,
        ...destination ? { [destination.field]: target, deliverySchema } : { pull: true },
        ...isWebhook && { disableValidation: handshake === "skipped" },
        filter: { includedEventTypes, subjectBeginsWith: prefix, subjectEndsWith: suffix },
    });
    return (
        <ActionDialog title={`Subscribe to ${visible(topic)}`} act="Create" work={subscribe} done={`Created subscription ${subscription}`}
            onClose={onClose}>
            <div class="row">
                <TextField label="Name" required {...bind("subscription")} />
                <ChoiceField label="Destination" choices={Object.keys(destinations)} {...bind("kind")} />
            </div>
            {destination && (
                <>
                    <TextField label={destination.label} hint={destination.hint} required {...bind("target")} />
                    <div class="row">
                        <ChoiceField label="Delivery schema" choices={["", "EventGridSchema", "CloudEventSchemaV1_0"]}
                            {...bind("deliverySchema")} />
                        {isWebhook && <ChoiceField label="Handshake" choices={["required", "skipped"]} {...bind("handshake")} />}
                    </div>
                </>
            )}
            <TextField label="Event types" hint="Separate them with commas, or leave this empty for all." {...bind("types")} />
            <div class="row">
                <TextField label="Subject begins with" {...bind("prefix")} />
                <TextField label="Subject ends with" {...bind("suffix")} />
            </div>
            <p>To set advanced filters, headers and retries, use <code>actorbroker apply</code>.</p>
        </ActionDialog>
    );
}
