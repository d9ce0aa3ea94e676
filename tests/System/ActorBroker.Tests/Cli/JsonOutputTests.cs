using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ActorBroker.Model;

namespace ActorBroker.Tests.Cli;

public sealed class JsonOutputTests
{
    private static readonly JsonSerializerOptions Indented = Options(indented: true);
    private static readonly JsonSerializerOptions OneLine = Options(indented: false);

    public static TheoryData<object> Values =>
    [
        new { Topic = "ü \"quoted\" <&>\n", Partition = 3, Offset = 1L << 40, Epoch = (short)-1, IsInternal = true, Timestamp = (long?)null, Size = (long?)7, Leader = (string?)null },
        new { Day = DayOfWeek.Friday, Unknown = (DayOfWeek)42, Flags = FileAccess.ReadWrite, Mean = 0.1 + 0.2, Id = Guid.Empty, At = DateTimeOffset.UnixEpoch, For = TimeSpan.FromSeconds(1), Bytes = new byte[] { 1, 2 } },
        new[] { 1, 2, 3 }.Where(static one => one > 1).Select(static one => new { One = one, More = new[] { "a", "b" }, None = Array.Empty<int>() }),
        new Dictionary<string, long> { ["cleanup.Policy"] = 1, ["B"] = 2 },
        new Dictionary<int, object?> { [1] = null, [2] = new { AbcDef = "" } },
        new { Record = new TopicPartition("t", 1), Records = new List<TopicPartition> { new("t", 1) } },
        new { Node = new JsonObject { ["a"] = 1 }, Array = new JsonArray(1, "two"), Element = JsonDocument.Parse("[1,{}]").RootElement },
        new List<object>(),
        "text",
    ];

    [Theory]
    [MemberData(nameof(Values), DisableDiscoveryEnumeration = true)]
    public void The_text_is_that_of_the_serializer(object value)
    {
        Assert.Equal(JsonSerializer.Serialize(value, Indented), JsonOutput.Of(value, indented: true));
        Assert.Equal(JsonSerializer.Serialize(value, OneLine), JsonOutput.Of(value, indented: false));
    }

    private static JsonSerializerOptions Options(bool indented) =>
        new(JsonSerializerDefaults.Web) { WriteIndented = indented, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, Converters = { new JsonStringEnumConverter() } };
}
