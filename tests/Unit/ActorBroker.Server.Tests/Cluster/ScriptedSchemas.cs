using ActorBroker.Model.Configs;
using ActorBroker.Model.Services;

namespace ActorBroker.Server.Tests.Cluster;

/// <summary>A registry that knows the value "v", and also "new" once the test has let it catch up.</summary>
internal sealed class ScriptedSchemas : ISchemaValidator, IFieldValidator
{
    private volatile bool hasCaughtUp;

    public TaskCompletionSource Requested { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Response { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IFieldValidator ForBatch(string topic, SchemaValidation rules, bool isKey, bool mayParse) => this;

    public FieldRejection? Validate(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header) =>
        field.SequenceEqual("v"u8) || (hasCaughtUp && field.SequenceEqual("new"u8)) ? null : new("Unknown.", IsUnknownSchema: true);

    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        Requested.TrySetResult();
        await Response.Task.WaitAsync(cancellation);
        hasCaughtUp = true;
    }
}
