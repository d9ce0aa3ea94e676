using System.Text.RegularExpressions;
using ActorBroker.Queues.Filters;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Tests.Filters;

public sealed class RuleEvaluatorTests
{
    private static readonly Guid Id = new("0f8fad5b-d9cb-469f-a165-70867728950e");
    private static readonly DateTime Noon = new(2026, 1, 2, 12, 0, 0, DateTimeKind.Utc);
    private static readonly RuleContext Context = new(Sequence: 7, new DateTimeOffset(Noon).ToUnixTimeMilliseconds());

    private static readonly QueueMessage Order = new("", "", new()
    {
        Subject = "paid", MessageId = "m1", Expiration = "60000",
        Headers = Table(
            ("color", "red"), ("n", 5), ("big", long.MaxValue), ("ratio", 1.5), ("single", 0.1f), ("price", 2.5m), ("huge", 5UL),
            ("flag", true), ("nothing", null), ("id", Id), ("at", Noon), ("wait", TimeSpan.FromHours(1)), ("a.b c]", "it's"),
            ("lines", "a\nb"), ("größe", "50%"), ("key", "COLOR"), ("order_id", 1)),
    }, "body"u8.ToArray());

    [Theory]
    [InlineData("1 = 1")]
    [InlineData("color = 'red' and USER.Color <> 'Red' And color != 'red '")]
    [InlineData("[a.b c]]] = 'it''s' AND user.\"a.b c]\" LIKE 'it%' AND größe LIKE '50!%' ESCAPE '!' AND order_id=1")]
    [InlineData("sys.label = 'paid' AND sys.[MessageId] = 'm1' AND NOT EXISTS(Label) AND EXISTS(sys.To) AND sys.To IS NULL")]
    [InlineData("sys.PartitionKey IS NULL AND sys.DeadLetterSource IS NULL")]
    [InlineData("sys.SequenceNumber = 7 AND sys.DeliveryCount = 1 AND sys.Size = 4 AND sys.EnqueuedTimeUtc = at")]
    [InlineData("sys.ExpiresAtUtc - sys.EnqueuedTimeUtc = sys.TimeToLive AND sys.ScheduledEnqueueTimeUtc < at AND at + wait > at")]
    [InlineData("2 + 3 * 4 = 14 AND (2 + 3) * 4 = 20 AND 10 - 3 - 2 = 5 AND -7 / 2 = -3 AND -7 % 2 = -1 AND --n = +5")]
    [InlineData("n = 5.0 AND n < 5.5 AND ratio * 2 = 3 AND 1.5E2 = 150 AND single <> 0.1 AND price > 2 AND 1 / 0.0 > big")]
    [InlineData("color + n = 'red5' AND flag = TRUE AND flag <> false AND flag LIKE 'True' AND ratio LIKE '1.5'")]
    [InlineData("nothing = NULL AND nothing IS NULL AND EXISTS(nothing) AND nothing NOT IN ('x') AND nothing NOT LIKE '%'")]
    [InlineData("missing IS NULL AND color IS NOT NULL AND NOT EXISTS(missing) AND (missing = 1 OR n = 5)")]
    [InlineData("NOT (missing = 1 AND n = 6) AND NOT NOT n = 5")]
    [InlineData("n = 5 OR n = 6 AND n = 7")]
    [InlineData("color IN ('blue', 'r' + 'ed', 1) AND n NOT IN (1, 2.5, NULL)")]
    [InlineData("id = '0F8FAD5B-D9CB-469F-A165-70867728950E' AND newid() <> NEWID()")]
    [InlineData("property(key) = 'red' AND p('n') = 5")]
    [InlineData("color LIKE 'r_d' AND color LIKE '%' AND color LIKE color AND color NOT LIKE 'R%' AND color NOT LIKE 'r.d'")]
    [InlineData("lines LIKE 'a_b' AND lines LIKE '%_%b' AND lines NOT LIKE 'a%b'")]
    [InlineData("1 = 1 OR color > 1")]
    [InlineData("((((n))) + 1) = 6 AND ((n = 5))")]
    public void A_true_filter_delivers_the_message(string filter) => Assert.Same(Order, Assert.Single(Deliver(Sql(filter))));

    [Theory]
    [InlineData("1=0")]
    [InlineData("missing = 1")]
    [InlineData("NOT missing = 1")]
    [InlineData("missing <> 1 OR missing + 1 > 0 OR missing > 'a' OR missing = NULL OR missing = missing")]
    [InlineData("missing NOT IN (1) OR missing NOT LIKE 'a' OR color NOT LIKE missing OR n NOT IN (1, missing)")]
    [InlineData("label = 'paid' OR property('sys.Label') = 'paid' OR nothing > 1 OR color = NULL")]
    [InlineData("n = 6 AND color > 1")]
    public void A_false_or_unknown_filter_delivers_nothing(string filter) => Assert.Empty(Deliver(Sql(filter)));

    [Theory]
    [InlineData("color > 1 OR 1 = 1", "String and Int64")]
    [InlineData("color < 's'", "String and String")]
    [InlineData("color = 5", "String and Int64")]
    [InlineData("flag = 1", "Boolean and Int64")]
    [InlineData("price = 2.5", "Decimal and Double")]
    [InlineData("huge = 5", "UInt64 and Int64")]
    [InlineData("at > '2026-01-01'", "DateTime and String")]
    [InlineData("-color = 1", "type String")]
    [InlineData("id = 'x'", "Guid")]
    [InlineData("n / 0 = 1", "divide by zero")]
    [InlineData("big + 1 > 0", "overflow")]
    [InlineData("sys.ScheduledEnqueueTimeUtc - wait < at", "DateTime")]
    [InlineData("property(n) = 1", "must be a string")]
    public void A_filter_that_fails_does_not_affect_the_other_rules(string filter, string error)
    {
        var copies = RuleEvaluator.Apply([Sql(filter), BusRule.Default], Order, Context, out var failures);

        Assert.Single(copies);
        Assert.Equal("FilterException", Assert.Single(failures).Reason);
        Assert.Contains(error, failures[0].Description, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", null, "its end: expected a property")]
    [InlineData("a = ", null, "its end: expected a property")]
    [InlineData("a = 1 b", null, "position 7 (b): expected an operator")]
    [InlineData("a = 1 AND (b = 2", null, "its end: expected )")]
    [InlineData("a == 1", null, "position 4 (= 1)")]
    [InlineData("a = 'red", null, "position 5 ('red): the string is not terminated")]
    [InlineData("[a = 1", null, "expected ]")]
    [InlineData("a BETWEEN 1 AND 2", null, "position 3")]
    [InlineData("b = 1 OR a ILIKE 'x'", null, "position 12 (ILIKE 'x'): expected an operator")]
    [InlineData("a = 1 AND  flag", null, "expected a condition")]
    [InlineData("TRUE", null, "expected a condition")]
    [InlineData("(a = 1) = TRUE", null, "expected a value")]
    [InlineData("a + 1 IS NULL", null, "only to a property")]
    [InlineData("a IS 1", null, "position 6 (1): expected NULL")]
    [InlineData("a NOT 1", null, "expected IN or LIKE")]
    [InlineData("a IN ()", null, "position 7")]
    [InlineData("a IN (1,)", null, "position 9")]
    [InlineData("a LIKE 1", null, "must be strings")]
    [InlineData("a = 1 OR sys.Subject = 'x'", null, "position 10 (sys.Subject = 'x'): sys.Subject does not exist")]
    [InlineData("sys.LockedUntilUtc IS NULL", null, "not supported")]
    [InlineData("sys.ForcePersistence = TRUE", null, "not supported")]
    [InlineData("a.b = 1", null, "write [a.b]")]
    [InlineData("lower(a) = 'x'", null, "function lower")]
    [InlineData("a = 9223372036854775808", null, "position 5 (9223372036854775808): the number is too large")]
    [InlineData("a = .5", null, "position 5")]
    [InlineData("a = @p", null, "position 5 (@p): the parameter @p has no value")]
    [InlineData("1=1", "", "expected SET or REMOVE")]
    [InlineData("1=1", "SET a = 1;;", "position 11")]
    [InlineData("1=1", "SET a = 1,", "expected SET or REMOVE")]
    [InlineData("1=1", "SET a = 1 = 1", "expected a value")]
    [InlineData("1=1", "SET sys.Size = 1", "cannot be set")]
    [InlineData("1=1", "REMOVE sys.Label", "cannot be removed")]
    public void An_invalid_rule_is_rejected_with_the_position(string filter, string? action, string error) =>
        Assert.Contains(error, Reject(Sql(filter, action)), StringComparison.Ordinal);

    [Fact]
    public void Length_and_depth_are_limited()
    {
        Assert.Contains("the limit is 1024", Reject(Sql($"a = '{new string('x', 1020)}'")), StringComparison.Ordinal);
        Assert.Contains("64 levels", Reject(Sql($"{new string('(', 500)}n = 5{new string(')', 500)}")), StringComparison.Ordinal);
        Assert.Single(Deliver(Sql($"{new string('(', 60)}n = 5{new string(')', 60)}")));
        Assert.Single(Deliver(Sql($"{new string('-', 1000)}n = 5")));
    }

    [Fact]
    public void Parameters_keep_their_types_and_must_all_be_used()
    {
        var parameters = Table(("@Since", Noon.AddDays(-1)), ("@pattern", "r%"), ("@max", TimeSpan.FromDays(1)));

        Assert.Single(Deliver(new BusRule("r", new("at - @since <= @max AND color LIKE @pattern", parameters))));
        Assert.Contains("'@pattern'", Reject(new("r", new("at - @since <= @max", parameters))), StringComparison.Ordinal);
    }

    [Fact]
    public void Each_action_gets_a_copy_and_the_other_rules_share_one()
    {
        var copies = Deliver(Sql("n = 5"), Sql("n > 1", "SET x = 1") with { Name = "one" }, BusRule.Default, Sql("n > 9", "SET x = 2"),
            Sql("1=1", "SET y = 1") with { Name = "two" });

        Assert.Equal([null, "one", "two"], copies.Select(static copy => copy.Properties.Headers!["RuleName"]));
        Assert.Equal([null, 1L, null], copies.Select(static copy => copy.Properties.Headers!["x"]));
    }

    [Fact]
    public void An_action_runs_in_order_and_keeps_the_types_of_existing_properties()
    {
        var changed = Assert.Single(Deliver(Sql("1=1", "SET N = 2.5; SET color = n + 1, SET copy = at SET void = missing; REMOVE FLAG; "
            + "REMOVE missing; SET sys.Label = color + '!'; SET sys.To = NULL; SET sys.TimeToLive = '00:00:05';"))).Properties;

        Assert.Equal([2, "3", TypedText.Wrap(Noon)], ((string[])["n", "color", "copy"]).Select(name => changed.Headers![name]));
        Assert.Equal((true, false), (changed.Headers!.TryGet("void", out _), changed.Headers.TryGet("flag", out _)));
        Assert.Equal(("3!", null, 5000), (changed.Subject, changed.To, changed.TtlMs));
        Assert.Equal("red", Order.Properties.Headers!["color"]);
    }

    [Theory]
    [InlineData("SET n = 'text'")]
    [InlineData("SET n = big")]
    [InlineData("SET id = 1")]
    [InlineData("SET sys.TimeToLive = 5")]
    [InlineData("SET sys.TimeToLive = '-00:01:00'")]
    [InlineData("SET k = id + ''; SET k = k+k+k+k+k+k+k+k+k+k; SET k = k+k+k+k+k+k+k+k+k+k; SET k = k+k+k+k+k+k+k+k+k+k")]
    [InlineData("SET k = id + ''; SET k = k+k+k+k+k+k+k+k+k+k; SET k = k+k+k+k+k+k+k+k+k; SET k = k+k+k+k+k+k+k+k+k+k; "
        + "SET a = k; SET b = k; SET c = k; SET d = k")]
    public void A_failed_action_reports_the_message_with_its_earlier_changes(string statement)
    {
        Assert.Empty(RuleEvaluator.Apply([Sql("1=1", $"SET first = 1; {statement}")], Order, Context, out var failures));
        Assert.Equal(("RuleActionException", 1L), (Assert.Single(failures).Reason, failures[0].Message.Properties.Headers!["first"]));
    }

    [Fact]
    public void A_correlation_filter_needs_all_its_values_and_never_fails()
    {
        var match = new CorrelationMatch(Table(("COLOR", "red"), ("n", 5.0), ("at", Noon))) { Subject = "paid" };
        CorrelationMatch[] others =
        [
            match with { Subject = "Paid" }, match with { To = "x" }, new(Table(("n", "5"))), new(Table(("missing", 1))), new(
                Table(("id", "x"))),
        ];

        Assert.Single(Deliver(new BusRule("r", Correlation: match)));
        Assert.All(others, static other => Assert.Empty(Deliver(new BusRule("r", Correlation: other))));
    }

    [Fact]
    public void Like_agrees_with_a_regular_expression_and_does_not_backtrack()
    {
        var random = new Random(1);
        for (var round = 0; round < 3000; round++)
        {
            // The prefix makes the pattern cross a word of the bit set.
            var prefix = new string('a', random.Next(2) * 61);
            var (pattern, text) = (prefix + random.GetString("ab%_", random.Next(7)), prefix + random.GetString("aab\n", random.Next(7)));
            var expected = Regex.IsMatch(text, $@"\A{pattern.Replace("%", ".*").Replace("_", "(?s:.)")}\z");

            Assert.True(expected == new LikePattern(pattern, "").Matches(text), $"'{text}' LIKE '{pattern}'");
        }

        Assert.False(new LikePattern(string.Concat(Enumerable.Repeat("%a", 500)) + "b", "").Matches(new('a', 60_000)));
    }

    private static FieldTable Table(params (string Name, object? Value)[] fields) =>
        FieldTable.Of([.. fields.Select(static field => (field.Name, TypedText.Wrap(field.Value)))]);

    private static BusRule Sql(string filter, string? action = null) =>
        new("r", new(filter, FieldTable.Empty), Action: action is null ? null : new(action, FieldTable.Empty));

    private static string Reject(BusRule rule) => Assert.Throws<QueueException>(() => RuleEvaluator.Validate(rule)).Message;

    private static IReadOnlyList<QueueMessage> Deliver(params BusRule[] rules)
    {
        Array.ForEach(rules, RuleEvaluator.Validate);
        var copies = RuleEvaluator.Apply(rules, Order, Context, out var failures);
        Assert.Empty(failures.Select(static failure => failure.Description));
        return copies;
    }
}
