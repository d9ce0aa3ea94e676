using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Transforms;

internal sealed class ChangedFieldsOptions
{
    [Setting("header.changed.name", "The header that lists the columns which an update changed.")]
    public string ChangedHeader { get; init; } = "";

    [Setting("header.unchanged.name", "The header that lists the other columns.")]
    public string UnchangedHeader { get; init; } = "";
}

/// <summary>Lists an update's changed and unchanged columns in headers. The lists are empty unless a change has both rows.</summary>
[Plugin("io.debezium.transforms.ExtractChangedRecordState")]
internal sealed class ExtractChangedRecordState : Transform<ChangedFieldsOptions>
{
    private static readonly ConnectSchema Names = ConnectSchema.Array(ConnectSchema.String.Optional()).Optional();

    public override ConnectRecord Apply(ConnectRecord record)
    {
        if (ChangeEnvelope.Of(record) is not { } envelope)
        {
            return record;
        }

        List<object?> changed = [], unchanged = [];
        if ((envelope["before"], envelope["after"]) is (ConnectStruct before, ConnectStruct after))
        {
            foreach (var (name, _) in after.Schema.Fields)
            {
                var isSame = ConnectValueComparer.Instance.Equals(before.GetWithoutDefault(name), after.GetWithoutDefault(name));
                (isSame ? unchanged : changed).Add(name);
            }
        }

        return record with
        {
            Headers = [.. record.Headers, .. List(Options.ChangedHeader, changed), .. List(Options.UnchangedHeader, unchanged)],
        };
    }

    private static ConnectHeader[] List(string header, List<object?> names) =>
        header.Length == 0 ? [] : [new(header, new(Names with { Name = header }, names))];
}
