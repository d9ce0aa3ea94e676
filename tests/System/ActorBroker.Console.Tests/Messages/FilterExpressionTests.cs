using System.Diagnostics;
using System.Text;
using ActorBroker.WebConsole.Messages.Filters;

namespace ActorBroker.WebConsole.Tests.Messages;

public sealed class FilterExpressionTests
{
    private const string Order = """{"customer":{"id":17,"name":"Ann\u0041 B"},"paid":true,"note":null,"items":[{"sku":"a"},{"sku":"b","count":2.5}],"id":9007199254740993}""";

    [Theory]
    [InlineData("value contains \"München\"", true)]
    [InlineData("value matches \"Mü.chen\"", true)]
    [InlineData("value contains \"a&b\"", true)]
    [InlineData("MÜNCHEN", true)]
    [InlineData("timed out", true)]
    [InlineData("dlq.error", true)]
    [InlineData("value contains \"münchen\"", false)]
    [InlineData("value contains \"ä\"", false)]
    public void A_search_covers_escaped_JSON_and_headers(string filter, bool matches) => Assert.Equal(
        matches,
        FilterExpression.Parse(filter).Takes(
            SomeRecord.With("""{"city":"M\u00fcnchen","firm":"a\u0026b","path":"\\u00e4"}""", null, ("dlq.error", "Timed out"))));

    [Theory]
    [InlineData("value.customer.id == 17")]
    [InlineData("value.customer.id != 18")]
    [InlineData("value.customer.name == \"AnnA B\"")]
    [InlineData("value.items[1].sku == 'b' and value.items[1].count > 2")]
    [InlineData("value[\"customer\"][\"id\"] >= 17")]
    [InlineData("value.items[-1].sku == 'b' and value.items[-3] == null")]
    [InlineData("value.paid")]
    [InlineData("value.paid == true")]
    [InlineData("value.note == null and value.nothing == null")]
    [InlineData("value.id == 9007199254740993")]
    [InlineData("not value.id == 9007199254740992")]
    [InlineData("value contains '\"sku\"'")]
    [InlineData("key == 17")]
    [InlineData("key startswith \"1\"")]
    [InlineData("key matches \"^[0-9]+$\"")]
    [InlineData("key matches(\"^\\d+$\")")]
    [InlineData("headers[\"trace\"] == 'two'")]
    [InlineData("headers['trace'] startswith 'tw' && !headers['absent']")]
    [InlineData("partition == 2 and offset == 17 and size > 10")]
    [InlineData("time >= \"2023-11-14T22:13:20Z\" and time < 1700000000001")]
    [InlineData("false == true or (value.customer.id < 5 or value.customer.id > 16)")]
    [InlineData("  ")]
    public void A_record_is_taken(string filter) =>
        Assert.True(FilterExpression.Parse(filter).Takes(SomeRecord.With(Order, "17", ("trace", "one"), ("trace", "two"))), filter);

    [Theory]
    [InlineData("value.customer.id == 18")]
    [InlineData("value.customer == 17")]
    [InlineData("value.customer.id.more == 17")]
    [InlineData("value.items[2].sku == 'b'")]
    [InlineData("value.customer.id > 'a'")]
    [InlineData("value.absent > 1 or value.absent <= 1")]
    [InlineData("headers['absent'] contains ''")]
    [InlineData("value.note")]
    [InlineData("key.id == 17")]
    public void A_record_is_left_out(string filter) => Assert.False(FilterExpression.Parse(filter).Takes(SomeRecord.With(Order, "17")), filter);

    [Theory]
    [InlineData("value.a = 1", 8, "'=='")]
    [InlineData("value == ", 9, "found the end")]
    [InlineData("vallue == 1", 0, "expected key")]
    [InlineData("value == \"open", 9, "unterminated string")]
    [InlineData("(value == 1", 11, "expected ')'")]
    [InlineData("value == 1 partition", 11, "'and', 'or' or the end")]
    [InlineData("value matches \"(a\"", 14, "invalid regular expression")]
    [InlineData("value matches \"(a)\\1\"", 14, "backreferences")]
    [InlineData("value matches \"((a{100}){100}){100}\"", 14, "too large")]
    [InlineData("time > \"yesterday\"", 7, "not a valid time")]
    [InlineData("headers[trace] == 1", 8, "header name")]
    [InlineData("size > 1 and 17", 15, "expected a comparison")]
    [InlineData("value contains 17", 15, "a quoted string")]
    public void What_is_wrong_is_said_with_its_place(string filter, int position, string message)
    {
        var problem = Assert.Throws<FilterException>(() => FilterExpression.Parse(filter));

        Assert.Equal(position, problem.Position);
        Assert.Contains(message, problem.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("porto", true)]
    [InlineData("ORDER-17", true)]
    [InlineData("17", true)]
    [InlineData(" ann@example.org ", true)]
    [InlineData("not found", true)]
    [InlineData("O'Brien", true)]
    [InlineData("zürich", true)]
    [InlineData("Málaga", true)]
    [InlineData("\"porto\" and partition == 2", true)]
    [InlineData("not \"porto\"", false)]
    [InlineData("Ghent", false)]
    [InlineData("traced", true)]
    public void Plain_text_searches_keys_values_and_headers(string filter, bool matches)
    {
        var record = SomeRecord.With(@"Porto ann@example.org Not Found O'Brien ZÜRICH M\u00E1laga", "order-17", ("h", "traced"));

        Assert.Equal(matches, FilterExpression.Parse(filter).Takes(record));
    }

    [Fact]
    public void A_search_finds_text_across_decoding_windows() => Assert.All(Enumerable.Range(32_755, 60), static padding =>
        Assert.True(FilterExpression.Parse("zürich").Takes(SomeRecord.With(new string('x', padding) + "Zürich"))));

    [Fact]
    public void Deep_nesting_and_long_filters_are_refused()
    {
        Assert.Throws<FilterException>(() => FilterExpression.Parse(new string('(', 1_000) + "value" + new string(')', 1_000)));
        Assert.Throws<FilterException>(() => FilterExpression.Parse(string.Join(" or ", Enumerable.Repeat("value == 1", 1_000))));
    }

    [Theory]
    [InlineData("{\"customer\":{\"id\":")]
    [InlineData("{\"customer\" 17}")]
    [InlineData("{\"customer\":{\"id\":\"\\ud800\"}}")]
    [InlineData("")]
    public void Half_written_JSON_has_nothing_in_it(string value) => Assert.False(FilterExpression.Parse("value.customer.id == 17").Takes(SomeRecord.With(value)));

    [Fact]
    public void JSON_behind_the_id_of_its_schema_is_found() =>
        Assert.True(FilterExpression.Parse("value.id == 1").Takes(SomeRecord.With([0, 0, 0, 0, 5, .. "{\"id\":1}"u8])));

    /// <summary>An expression that takes others exponential time on this text.</summary>
    [Fact]
    public void Regular_expressions_take_linear_time()
    {
        var record = SomeRecord.With(new string('a', 100_000) + "!");
        var clock = Stopwatch.StartNew();

        Assert.False(FilterExpression.Parse("value matches \"^(a+)+$\"").Takes(record));
        Assert.True(clock.Elapsed < TimeSpan.FromSeconds(10), $"{clock.Elapsed}");
    }

    [Fact]
    public void Comparing_fields_allocates_nothing()
    {
        var filter = FilterExpression.Parse("value.items[1].count > 2 and key == \"17\" and value contains 'sku'");
        var record = SomeRecord.With(Encoding.UTF8.GetBytes(Order), "17");
        Assert.True(filter.Takes(record));
        var before = GC.GetAllocatedBytesForCurrentThread();

        for (var i = 0; i < 100; i++)
        {
            filter.Takes(record);
        }

        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }
}
