namespace ActorBroker.Connectors.Debezium;

/// <summary>Makes names valid for Avro, as <c>schema.name.adjustment.mode</c> and <c>field.name.adjustment.mode</c> specify.</summary>
internal static class NameAdjustments
{
    public static string AdjustSchema(this NameAdjustment mode, string name) =>
        string.Join('.', name.Split('.').Select(part => mode.AdjustField(part)));

    public static string AdjustField(this NameAdjustment mode, string name) => mode == NameAdjustment.None
        ? name
        : string.Concat(name.Select((letter, index) => letter switch
        {
            _ when char.IsAsciiLetter(letter) || (index > 0 && char.IsAsciiDigit(letter)) => $"{letter}",
            _ when mode == NameAdjustment.AvroUnicode => $"_u{(int)letter:x4}",
            _ => char.IsAsciiDigit(letter) ? $"_{letter}" : "_",
        }));
}
