namespace ActorBroker.ObjectStorage;

/// <summary>A request to the store failed. This is not an <see cref="IOException"/>, which would take a log directory offline.</summary>
internal class ObjectStoreException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Gets whether the store works and only the object is missing or corrupt.</summary>
    public bool IsDamage => this is ObjectNotFoundException or CorruptObjectException;
}

/// <summary>The store responded, but does not have the object.</summary>
internal sealed class ObjectNotFoundException(string key) : ObjectStoreException($"The object {key} is not in the remote store.");

/// <summary>The store returned bytes other than those that were uploaded.</summary>
internal sealed class CorruptObjectException(string key, string reason)
    : ObjectStoreException($"The object {key} in the remote store is corrupt: {reason}.");
