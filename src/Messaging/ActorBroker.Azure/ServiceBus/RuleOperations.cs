using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using Amqp.Types;

namespace ActorBroker.Azure.ServiceBus;

/// <summary>The management operations on a subscription's rules.</summary>
internal sealed class RuleOperations(LinkUser user, BusEntity entity)
{
    // Azure's descriptors. Those of the filters have one digit fewer than the others.
    private const ulong RuleCode = 0x137_0000_0004, EmptyActionCode = 0x137_0000_0005, SqlActionCode = 0x137_0000_0006;
    private const ulong SqlCode = 0x13_7000_0006, TrueCode = 0x13_7000_0007, FalseCode = 0x13_7000_0008, CorrelationCode = 0x13_7000_0009;

    /// <summary>The version of Azure's filter language.</summary>
    private const int CompatibilityLevel = 20;

    private readonly BusEntity subscription = entity.Kind == BusKind.Subscription
        ? entity
        : throw new QueueException(QueueError.NotAllowed, $"Only a subscription has rules, and not the {entity.Description}.");

    public async Task<NodeResponse> AddAsync(RequestFields fields)
    {
        var description = new RequestFields(fields.OptionalMap("rule-description"));
        var (sql, match) = (SqlOf(description.OptionalMap("sql-filter")), MatchOf(description.OptionalMap("correlation-filter")));
        var rule = sql is null != match is null
            ? new BusRule(fields.Text("rule-name"), sql, match, SqlOf(description.OptionalMap("sql-rule-action")))
            : throw RequestFields.Invalid("rule-description", "a map with either sql-filter or correlation-filter");
        rule = rule with { CreatedMs = user.Queues.Shared.NowMs };
        await user.Entities.UpdateAsync(subscription.Path, current => current with { Rules = [.. current.Rules, rule] });
        return new();
    }

    public async Task<NodeResponse> RemoveAsync(RequestFields fields)
    {
        var name = fields.Text("rule-name");
        await user.Entities.UpdateAsync(subscription.Path, current =>
            current.Rules.Where(rule => !rule.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).ToList() is var others
            && others.Count < current.Rules.Count
                ? current with { Rules = others }
                : throw QueueException.NoEntity($"{subscription.Path}/Rules/{name}"));
        return new();
    }

    public NodeResponse List(RequestFields fields) => new(new()
    {
        ["rules"] = subscription.Rules.Skip(fields.Count("skip")).Take(fields.Count("top"))
            .Select(static rule => new Map { ["rule-description"] = Describe(rule) }).ToList(),
    });

    /// <summary>An action without an expression is the SDKs' way to send none.</summary>
    private static SqlText? SqlOf(Map? map) =>
        new RequestFields(map).OptionalText("expression") is { } text ? new(text, FieldTable.Empty) : null;

    private static CorrelationMatch? MatchOf(Map? map)
    {
        var fields = new RequestFields(map);
        return map is null ? null : new(FieldValues.ReadTable(fields.OptionalMap("properties")) ?? FieldTable.Empty)
        {
            CorrelationId = fields.OptionalText("correlation-id"),
            MessageId = fields.OptionalText("message-id"),
            To = fields.OptionalText("to"),
            ReplyTo = fields.OptionalText("reply-to"),
            Subject = fields.OptionalText("label"),
            SessionId = fields.OptionalText("session-id"),
            ReplyToSessionId = fields.OptionalText("reply-to-session-id"),
            ContentType = fields.OptionalText("content-type"),
        };
    }

    private static DescribedValue Describe(BusRule rule) => Composite(
        RuleCode,
        rule switch
        {
            { Correlation: { } match } => Composite(
                CorrelationCode, match.CorrelationId, match.MessageId, match.To, match.ReplyTo, match.Subject, match.SessionId,
                match.ReplyToSessionId, match.ContentType, FieldValues.Encode(match.Properties)),
            { Sql.Text: "1=1" } => Composite(TrueCode),
            { Sql.Text: "1=0" } => Composite(FalseCode),
            _ => Composite(SqlCode, rule.Sql!.Text, CompatibilityLevel),
        },
        rule.Action is { } action ? Composite(SqlActionCode, action.Text, CompatibilityLevel) : Composite(EmptyActionCode),
        rule.Name,
        DateTimeOffset.FromUnixTimeMilliseconds(rule.CreatedMs).UtcDateTime);

    private static DescribedValue Composite(ulong code, params object?[] fields) => new(code, fields);
}
