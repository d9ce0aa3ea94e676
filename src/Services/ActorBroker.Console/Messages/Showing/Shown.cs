namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>A key, value or header as people can read it.</summary>
/// <param name="Format">One of <see cref="ValueFormats"/>: what the bytes were taken for.</param>
/// <param name="Text">Never markup.</param>
/// <param name="Bytes">How many there are in all.</param>
/// <param name="Cut">Whether <see cref="Text"/> leaves something out.</param>
/// <param name="Schema">The schema that the bytes name, as <c>id 17</c>; null when they name none.</param>
public sealed record Shown(string Format, string Text, long Bytes, bool Cut, string? Schema = null);

/// <summary>What values can be shown as.</summary>
public static class ValueFormats
{
    /// <summary>Whatever the bytes look like.</summary>
    public const string Auto = "auto";

    public const string Text = "text";
    public const string Json = "json";
    public const string Hex = "hex";
    public const string Number = "number";
    public const string MessagePack = "msgpack";
    public const string Avro = "avro";
    public const string Protobuf = "protobuf";

    public static IReadOnlyList<string> All { get; } = [Auto, Text, Json, Hex, Number, MessagePack, Avro, Protobuf];
}
