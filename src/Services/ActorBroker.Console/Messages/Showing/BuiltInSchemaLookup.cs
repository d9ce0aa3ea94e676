using ActorBroker.Http;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>Reads the node's registry as a user. The first record that identifies a schema starts the registry.</summary>
internal sealed class BuiltInSchemaLookup(ServiceContext context, Caller caller) : ISchemaLookup
{
    public async ValueTask<DisplaySchema?> FindAsync(SchemaPointer address, string subject, bool cachedOnly, CancellationToken cancellation)
    {
        var registry = (await context.GetRegistryAsync(cancellation).ConfigureAwait(false))!;
        if (cachedOnly && address.Guid is null && !registry.HasLoaded(address.Id))
        {
            return null;
        }

        try
        {
            var found = address.Guid is { } guid
                ? await registry.FindByGuidAsync(caller, guid, cancellation).ConfigureAwait(false)
                : await registry.FindByIdAsync(caller, address.Id, subject, cancellation).ConfigureAwait(false);
            return found is null ? null : DisplaySchema.Create(found.Format, $"id {found.Id}", found.Parse);
        }
        catch (HttpProblem problem) when (problem.Status == 403)
        {
            return null; // The user may still read the record's bytes.
        }
    }

    public async ValueTask<(int Id, ParsedSchema Schema)?> FindVersionAsync(string subject, int version, CancellationToken cancellation)
    {
        var registry = (await context.GetRegistryAsync(cancellation).ConfigureAwait(false))!;
        var found = await registry.FindVersionAsync(caller, subject, version, cancellation).ConfigureAwait(false);
        return found is null ? null : (found.Id, found.Parse());
    }
}
