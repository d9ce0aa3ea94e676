using ActorBroker.Model.Services;
using ActorBroker.Server.Producing;

namespace ActorBroker.Node.Gateway;

internal sealed partial class NodeGateway : IRecordValidation
{
    public bool Validates(string topic) => FindFirstPartition(topic)?.Config.SchemaValidation is not null;

    public async Task<Dictionary<int, string>> FindInvalidAsync(string topic, byte[] batch, CancellationToken cancellation)
    {
        if (FindFirstPartition(topic)?.Config.SchemaValidation is not { } rules)
        {
            return [];
        }

        var validator = Target.Broker.SchemaValidator;
        var check = new BatchSchemaCheck(validator, topic, rules, batch) { MaxErrors = int.MaxValue };
        var errors = await new SchemaAdmission(validator).FindErrorsAsync(check, cancellation).ConfigureAwait(false);
        return errors.ToDictionary(static error => error.BatchIndex, static error => error.Message);
    }
}
