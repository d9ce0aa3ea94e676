import type { JSX } from "preact";
import { type Entity, queueLink, type Rule } from "../api/queues";
import { count, visible } from "../ui/format";
import { Facts, Section } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

/** The duration by which Azure's API means "none". */
const unlimited = "P10675199DT2H48M5.4775807S";

/** The counts that only a Service Bus entity has. */
export function EntityCounts({ entity: { counts, settings } }: { entity: Entity }): JSX.Element {
    const warned = (name: string, value?: number) => ({ name, value: count(value), level: value ? "warning" as const : undefined });
    const facts = [
        warned("Dead letters", counts?.dead_letters),
        warned("Transfer dead letters", counts?.transfer_dead_letters),
        { name: "Scheduled", value: count(counts?.scheduled) },
        { name: "Deferred", value: count(counts?.deferred) },
        ...settings["RequiresSession"] === "true" ? [{ name: "Sessions", value: count(counts?.sessions) }] : [],
    ];
    return <Facts facts={facts} />;
}

/** A Service Bus entity's rules, the entities that it passes messages to, and its settings. */
export function EntitySections({ entity, vhost }: { entity: Entity; vhost: string }): JSX.Element {
    const destinations: Column<string>[] = [
        { id: "name", head: "Name", title: (name) => name, cell: (name) => <a href={queueLink(vhost, name)}>{visible(name)}</a> },
    ];
    const heading = entity.kind === "topic" ? "Subscriptions" : "Forwards to";
    return (
        <>
            {entity.kind === "subscription" && !entity.event_grid && (
                <Section title="Rules">
                    <Table label="Rules" rows={entity.rules ?? []} columns={ruleColumns} rowKey={(rule) => rule.name}
                        empty={<p>The subscription has no rules, so it gets no messages.</p>} />
                </Section>
            )}
            {(entity.kind === "topic" || Boolean(entity.destinations?.length)) && (
                <Section title={heading}>
                    <Table label={heading} rows={entity.destinations ?? []} columns={destinations} rowKey={(name) => name}
                        empty={<p>The topic has no subscriptions, so it discards its messages.</p>} />
                </Section>
            )}
            <Section title="Settings">
                <Table label="Settings" rows={Object.entries(entity.settings)} columns={settingColumns} rowKey={([name]) => name} />
            </Section>
        </>
    );
}

const ruleColumns: Column<Rule>[] = [
    { id: "name", head: "Name", width: 10, title: (rule) => rule.name, cell: (rule) => visible(rule.name) },
    { id: "filter", head: "Filter", title: (rule) => rule.filter, cell: (rule) => <code>{visible(rule.filter)}</code> },
    { id: "action", head: "Action", from: "medium", title: (rule) => rule.action ?? "",
        cell: (rule) => rule.action && <code>{visible(rule.action)}</code> },
];

const settingColumns: Column<[string, string]>[] = [
    { id: "name", head: "Name", title: ([name]) => name, cell: ([name]) => name },
    { id: "value", head: "Value", title: ([, value]) => value, cell: ([, value]) => (value === unlimited ? "never" : visible(value)) },
];
