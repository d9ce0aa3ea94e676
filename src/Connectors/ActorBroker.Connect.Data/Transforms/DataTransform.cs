namespace ActorBroker.Connect.Data.Transforms;

internal class NullReplacingOptions
{
    [Setting("replace.null.with.default", "Whether a null field becomes its default. If unset, it does except in change events.")]
    public bool? UseDefaults { get; init; }
}

/// <summary>A transform of either the key or the value.</summary>
internal abstract class DataTransform<TOptions>(bool isKey) : Transform<TOptions>
    where TOptions : class
{
    protected ConnectData Read(ConnectRecord record) => isKey ? record.Key : record.Value;

    protected ConnectRecord Replace(ConnectRecord record, ConnectData data) =>
        isKey ? record with { Key = data } : record with { Value = data };

    protected ConnectRecord Replace(ConnectRecord record, ConnectMap map, int javaCapacity) =>
        Replace(record, new ConnectData(null, JavaHashOrder.Apply(map, javaCapacity)));

    protected ConnectStruct RequireStruct(object? value) => value as ConnectStruct ?? throw Unexpected("a struct", value);

    protected ConnectMap RequireMap(object? value) => value as ConnectMap ?? throw Unexpected("a map, since there is no schema", value);

    private ConnectDataException Unexpected(string expected, object? value) => new(
        $"The transform needs {expected}, but found {ConnectValues.Describe(value)} in the record's {(isKey ? "key" : "value")}. "
        + (value is null ? "Skip such records with a predicate." : "Check the converter, or wrap the data with HoistField."));
}
