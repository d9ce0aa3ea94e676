using ActorBroker.Client.Serdes;
using ActorBroker.Http;
using ActorBroker.Model.Options;
using ActorBroker.WebConsole.Messages.Masking;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>Masks another service's records with the code that masks the console's exports.</summary>
/// <param name="codec">The caller's registry. Without it, a masked key or value that needs a schema is hidden as a whole.</param>
internal sealed class SharedMasks(IReadOnlyList<MaskingRule> rules, RecordCodec? codec) : IRecordMasks
{
    public IReadOnlyList<MaskingRule> Rules => rules;

    public RecordMasker Open(string topic)
    {
        var presenter = new MessagePresenter(new RecordMask(rules, topic), null) { Codec = codec, RequiresSchemas = true };
        return async (stored, cancellation) =>
            (await presenter.OpenAsync(stored, cancellation).ConfigureAwait(false)).Export(decode: false);
    }
}
