namespace ActorBroker.Connect.Data;

/// <summary>Formats values as SimpleHeaderConverter does: like JSON, but a top-level string and all instants are unquoted.</summary>
internal static class HeaderText
{
    public static JavaDateFormat Date { get; } = new("yyyy-MM-dd");

    public static JavaDateFormat Time { get; } = new("HH:mm:ss.SSS'Z'");

    public static JavaDateFormat Timestamp { get; } = new("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'");

    public static string Of(object? value) => value switch
    {
        string text => text,

        // Kafka chooses the format by the value, not by the schema.
        ConnectInstant(var ms) => (ms < ConnectInstant.DayMs ? Time : ms % ConnectInstant.DayMs == 0 ? Date : Timestamp).Format(ms),
        ConnectStruct fields => Members(fields),
        ConnectMap map => $"{{{string.Join(',', map.Select(static entry => $"{Nested(entry.Key)}:{Nested(entry.Value)}"))}}}",
        IReadOnlyList<object?> list => $"[{string.Join(',', list.Select(Nested))}]",
        _ => JavaText.Of(value),
    };

    private static string Members(ConnectStruct value) =>
        $"{{{string.Join(',', value.Schema.Fields.Select((field, i) => $"{Nested(field.Name)}:{Nested(value[i])}"))}}}";

    private static string Nested(object? value) =>
        value is string or byte[] ? $"\"{Of(value).Replace(@"\", @"\\").Replace("\"", "\\\"")}\"" : Of(value);
}
