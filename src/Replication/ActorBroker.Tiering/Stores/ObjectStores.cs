using ActorBroker.Model.Options;

namespace ActorBroker.Tiering.Stores;

/// <summary>Creates the store that the settings name.</summary>
internal static class ObjectStores
{
    /// <summary>Loaded by name, so that only the program depends on the AWS SDK.</summary>
    private const string S3Type = "ActorBroker.Tiering.S3.S3ObjectStore, ActorBroker.Tiering.S3";

    public static IObjectStore Open(TieringOptions options)
    {
        if (options.S3 is null)
        {
            return new DirectoryStore(options.Store!);
        }

        var type = Type.GetType(S3Type)
            ?? throw new NotSupportedException("Only the actorbroker program supports S3. Set tiering.store to a directory.");
        return (IObjectStore)System.Reflection.ConstructorInvoker.Create(type.GetConstructors()[0]).Invoke(options.S3);
    }
}
