using ActorBroker.Model.Options;

namespace ActorBroker.Tiering.Stores;

/// <summary>Creates the store that the settings name.</summary>
internal static class ObjectStores
{
    /// <summary>Loaded by name, so that only the program depends on the AWS SDK.</summary>
    private const string S3Type = "ActorBroker.Tiering.S3.S3ObjectStore, ActorBroker.Tiering.S3";

    /// <param name="store">An s3:// URL, or the path of a directory.</param>
    public static IObjectStore Open(string store, S3Options s3)
    {
        if (BucketLocation.Parse(store) is not { } location)
        {
            return new DirectoryStore(store);
        }

        var type = Type.GetType(S3Type)
            ?? throw new NotSupportedException("Only the actorbroker program supports S3. Set the store to a directory.");
        return (IObjectStore)System.Reflection.ConstructorInvoker.Create(type.GetConstructors()[0]).Invoke(location, s3);
    }

    /// <summary>Creates a store whose requests fail with an <see cref="ObjectStoreException"/>, also if they make no progress.</summary>
    public static IObjectStore OpenWithTimeout(string store, S3Options s3, TimeSpan timeout, TimeProvider time) =>
        new MonitoredStore(() => Open(store, s3), store, timeout, time);
}
