using System.Runtime.CompilerServices;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Filters;

/// <summary>What a topic knows about a message in addition to its properties.</summary>
/// <param name="Topic">The name of the topic, which is the routing key of a message without a partition key.</param>
internal readonly record struct RuleContext(long Sequence, long EnqueuedMs, string Topic = "");

/// <summary>A rule that could not be evaluated for a message.</summary>
/// <param name="Message">The message, with the changes of an action's earlier statements.</param>
/// <param name="Reason">The DeadLetterReason that Azure uses.</param>
internal sealed record RuleFailure(QueueMessage Message, string Reason, string Description);

/// <summary>Applies a subscription's rules to a message. See docs/reference/service-bus.md. This class is thread-safe.</summary>
internal static class RuleEvaluator
{
    /// <summary>The property that names the rule whose action has produced a copy.</summary>
    private const string RuleNameProperty = "RuleName";

    private static readonly ConditionalWeakTable<BusRule, CompiledRule> Compiled = [];

    /// <exception cref="QueueException">The rule is invalid or uses something that is not supported.</exception>
    public static void Validate(BusRule rule)
    {
        try
        {
            _ = MatchesAll(rule) ? null : Compiled.GetValue(rule, Compile);
        }
        catch (RuleException error)
        {
            throw QueueException.Invalid($"Invalid rule '{rule.Name}': {error.Message}");
        }
    }

    /// <summary>Returns one copy for all matching rules without an action, and one for each matching rule with an action.</summary>
    /// <param name="failures">One entry for each rule that has failed. The other rules still apply.</param>
    public static IReadOnlyList<QueueMessage> Apply(
        IReadOnlyList<BusRule> rules, QueueMessage message, RuleContext context, out IReadOnlyList<RuleFailure> failures)
    {
        (List<QueueMessage>? changed, List<RuleFailure>? failed, RuleScope? original, var hasPlainCopy) = (null, null, null, false);
        for (var index = 0; index < rules.Count; index++)
        {
            var rule = rules[index];
            if (MatchesAll(rule))
            {
                hasPlainCopy = true;
                continue;
            }

            RuleScope? copy = null;
            try
            {
                var (filter, action) = Compiled.GetValue(rule, Compile);
                if (filter(original ??= new(message, context)) is not true)
                {
                    continue;
                }

                hasPlainCopy |= action is null;
                if (action is not null)
                {
                    (copy = new(message, context)).Replace(RuleNameProperty, rule.Name);
                    action(copy);
                    (changed ??= []).Add(copy.Message);
                }
            }
            catch (Exception error) when (error is RuleException or ArithmeticException or ArgumentException or FormatException
                or InvalidCastException)
            {
                var reason = copy is null ? "FilterException" : "RuleActionException";
                (failed ??= []).Add(new(copy?.Message ?? message, reason, $"Rule '{rule.Name}': {error.Message}"));
            }
        }

        failures = failed ?? (IReadOnlyList<RuleFailure>)[];
        return changed is null ? hasPlainCopy ? [message] : [] : hasPlainCopy ? [message, .. changed] : changed;
    }

    private static bool MatchesAll(BusRule rule) => rule is { Sql: { Text: "1=1", Parameters.Count: 0 }, Correlation: null, Action: null };

    private static CompiledRule Compile(BusRule rule) => new(
        rule switch
        {
            { Sql: { } sql, Correlation: null } => RuleGrammar.CompileFilter(sql),
            { Sql: null, Correlation: { } match } => scope => RuleValues.Of(Matches(match, scope)),
            _ => throw new RuleException("a rule must have either an SQL filter or a correlation filter."),
        },
        rule.Action is { } action ? RuleGrammar.CompileAction(action) : null);

    private static bool Matches(CorrelationMatch match, RuleScope scope)
    {
        var actual = scope.Message.Properties;
        var matches = Fits(match.CorrelationId, actual.CorrelationId) && Fits(match.MessageId, actual.MessageId)
            && Fits(match.To, actual.To) && Fits(match.ReplyTo, actual.ReplyTo) && Fits(match.Subject, actual.Subject)
            && Fits(match.SessionId, actual.GroupId) && Fits(match.ReplyToSessionId, actual.ReplyToGroupId)
            && Fits(match.ContentType, actual.ContentType);
        for (var index = 0; matches && index < match.Properties.Count; index++)
        {
            var (name, wanted) = match.Properties.Fields[index];
            matches = RuleOperators.AreEqual(scope.Read(name), RuleValues.FromField(wanted));
        }

        return matches;

        static bool Fits(string? wanted, string? value) => wanted is null || wanted == value;
    }

    private sealed record CompiledRule(RuleExpression Filter, Action<RuleScope>? Action);
}
