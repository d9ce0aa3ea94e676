using ActorBroker.Model.Options;
using ActorBroker.ObjectStorage;

namespace ActorBroker.Tiering.Stores;

/// <summary>Creates the store that the settings name.</summary>
internal static class ObjectStores
{
    /// <param name="store">An s3:// or azure:// URL, or the path of a directory.</param>
    public static IObjectStore Open(string store, S3Options s3, AzureBlobOptions? azure = null) =>
        BucketLocation.Parse(store) is { } location ? Bucket.Open(location, s3, azure ?? new()) : new DirectoryStore(store);

    /// <summary>Creates a store whose requests fail with an <see cref="ObjectStoreException"/>, also if they make no progress.</summary>
    public static IObjectStore OpenWithTimeout(string store, S3Options s3, AzureBlobOptions azure, TimeSpan timeout, TimeProvider time) =>
        new MonitoredStore(() => Open(store, s3, azure), store, timeout, time);
}
