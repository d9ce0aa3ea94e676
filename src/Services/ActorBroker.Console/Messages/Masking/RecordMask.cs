using ActorBroker.Client;
using ActorBroker.WebConsole.Messages.Filters;
using ActorBroker.Model.Options;
using ActorBroker.Records;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Masking;

/// <summary>
/// Takes from records of one topic what nobody may read. It comes before filters, so that nobody finds out by asking, and before everything that is shown or downloaded.
/// What has a place to hide but cannot be read as JSON is hidden as a whole.
/// </summary>
public sealed class RecordMask
{
    /// <summary>Stands where something was hidden.</summary>
    public const string Mask = "***";

    private static readonly ReadOnlyMemory<byte> MaskBytes = "***"u8.ToArray();

    private readonly List<MaskingRule> rules;

    public RecordMask(IEnumerable<MaskingRule> rules, string topic) => this.rules = [.. rules.Where(rule => rule.Concerns(topic))];

    /// <summary>Whether no rule is about the topic.</summary>
    public bool IsEmpty => rules.Count == 0;

    public ConsumeResult Apply(ConsumeResult record) => IsEmpty ? record : record with
    {
        Key = Hide(record.Key, MaskedPart.Key),
        Value = Hide(record.Value, MaskedPart.Value),
        Headers = HideHeaders(record),
    };

    internal bool Covers(MaskedPart part) => !IsEmpty && rules.Select(static rule => rule.Part).Contains(part);

    internal RecordHeader[] HideHeaders(ConsumeResult record) => [.. record.Headers.Select(header =>
        rules.Exists(rule => rule.Part == MaskedPart.Header && rule.Header == header.Key) ? header with { Value = MaskBytes } : header)];

    /// <param name="isProtobuf">Whether a rule's JSON name, such as <c>cardNumber</c>, also matches <c>card_number</c>.</param>
    internal ReadOnlyMemory<byte>? Hide(ReadOnlyMemory<byte>? bytes, MaskedPart part, bool isProtobuf = false)
    {
        var concerned = rules.FindAll(rule => rule.Part == part);
        if (bytes is not { } text || concerned.Count == 0)
        {
            return bytes;
        }

        var json = RecordJson.WithoutPrefix(text.Span);
        var paths = concerned.ConvertAll(static rule => rule.Path);
        if (!ConnectEnvelope.PayloadOf(json).IsEmpty)
        {
            concerned.ForEach(rule => paths.Add([ConnectEnvelope.PayloadName.ToArray(), .. rule.Path]));
        }

        return paths.TrueForAll(static path => path.Count > 0) && JsonMask.TryApply(text[^json.Length..], paths, isProtobuf, out var masked)
            ? masked
            : MaskBytes;
    }
}
