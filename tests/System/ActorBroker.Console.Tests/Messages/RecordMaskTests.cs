using System.Text;
using ActorBroker.Client;
using ActorBroker.Model.Options;
using ActorBroker.WebConsole.Messages.Filters;
using ActorBroker.WebConsole.Messages.Masking;

namespace ActorBroker.WebConsole.Tests.Messages;

public sealed class RecordMaskTests
{
    private const string Payment = """{"card":{"number":"4111","holder":"Ann"},"cards":[{"number":1},{"number":[2]}],"sum":1.50}""";

    [Theory]
    [InlineData("orders:value.card.number", """{"card":{"number":"***","holder":"Ann"},"cards":[{"number":1},{"number":[2]}],"sum":1.50}""")]
    [InlineData("ord*:value.cards.number", """{"card":{"number":"4111","holder":"Ann"},"cards":[{"number":"***"},{"number":"***"}],"sum":1.50}""")]
    [InlineData("*:value.card", """{"card":"***","cards":[{"number":1},{"number":[2]}],"sum":1.50}""")]
    [InlineData("orders:value", "***")]
    [InlineData("payments:value", Payment)]
    [InlineData("orders:key", Payment)]
    public void A_rule_hides_its_field_and_nothing_else(string rule, string expected) => Assert.Equal(expected, Masked(rule, SomeRecord.With(Payment)).ValueText);

    [Theory]
    [InlineData("no JSON")]
    [InlineData("{\"card\":{\"number\":\"41")]
    [InlineData("{\"a\":1} {\"card\":{\"number\":4111}}")]
    public void What_cannot_be_read_is_hidden_as_a_whole(string value) => Assert.Equal("***", Masked("orders:value.card.number", SomeRecord.With(value)).ValueText);

    [Fact]
    public void Names_that_are_written_with_escapes_are_hidden_too() =>
        Assert.Equal("""{"card":{"number":"***"}}""", Masked("orders:value.card.number", SomeRecord.With("""{"c\u0061rd":{"number":"4111"}}""")).ValueText);

    [Fact]
    public void Headers_and_keys_are_hidden()
    {
        var header = Masked("orders:headers.auth.token", SomeRecord.With("v", "k", ("auth.token", "secret"), ("other", "x")));

        Assert.Equal(["***", "x"], header.Headers.Select(static one => Encoding.UTF8.GetString(one.Value!.Value.Span)));
        Assert.Equal("***", Masked("orders:key", SomeRecord.With("v", "k")).KeyText);
    }

    [Fact]
    public void Filters_do_not_see_what_is_hidden() =>
        Assert.False(FilterExpression.Parse("value contains '4111'").Takes(Masked("orders:value.card.number", SomeRecord.With(Payment))));

    [Theory]
    [InlineData("orders")]
    [InlineData("orders:")]
    [InlineData(":value")]
    [InlineData("orders:valeu.a")]
    [InlineData("orders:value..a")]
    [InlineData("orders:headers")]
    public void A_rule_without_a_field_is_none(string rule) => Assert.Null(MaskingRule.TryParse(rule));

    private static ConsumeResult Masked(string rule, ConsumeResult record) => new RecordMask([MaskingRule.TryParse(rule)!], record.Partition.Topic).Apply(record);
}
