using System.Text;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Azure.Tests.Rabbit;

/// <summary>Generates the manual's tables of conversions from the tables that the protocols use.</summary>
public sealed class ConversionPageTests
{
    private const string Page = "docs/reference/conversions.md";
    private const string Marker =
        "<!-- The rest is generated: UPDATE_DOCS=yes dotnet test tests/System/ActorBroker.Azure.Tests --filter ConversionPage -->\n";

    [Fact]
    public void The_page_has_every_conversion()
    {
        var path = Path.Combine(Checkout.Root, Page);
        var text = new StringBuilder(File.ReadAllText(path).Split(Marker)[0] + Marker);
        text.Append("\n## Properties and headers\n\n| AMQP 0-9-1 | AMQP 1.0 | STOMP | rule |\n|---|---|---|---|\n");
        foreach (var row in MessageConversions.Rows)
        {
            var stomp = row.Stomp is { } header ? $"`{header.Name}`" : row.StompPlace ?? "none";
            text.Append($"| {row.Amqp091} | {row.Amqp10} | {stomp} | {row.Rule} |\n");
        }

        text.Append("\n## Types\n\n| AMQP 1.0 | AMQP 0-9-1 | STOMP | rule |\n|---|---|---|---|\n");
        foreach (var type in FieldConversions.Types)
        {
            text.Append($"| {type.Amqp10} | {type.Amqp091} | {type.Stomp} | {type.Rule} |\n");
        }

        if (Environment.GetEnvironmentVariable("UPDATE_DOCS") == "yes")
        {
            File.WriteAllText(path, $"{text}");
        }

        Assert.True($"{text}" == File.ReadAllText(path), $"{Page} is out of date. Run this test with UPDATE_DOCS=yes.");
    }
}
