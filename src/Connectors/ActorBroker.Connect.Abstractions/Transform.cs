namespace ActorBroker.Connect;

/// <summary>Derive from <see cref="Transform{TOptions}"/>.</summary>
public abstract class Transform : Plugin
{
    private protected Transform()
    {
    }

    /// <summary>Returns the changed record, or null to drop it. Do not modify the input's data.</summary>
    public abstract ConnectRecord? Apply(ConnectRecord record);
}

/// <summary>A single message transform.</summary>
/// <typeparam name="TOptions">A class whose properties have a <see cref="SettingAttribute"/>, or <see cref="object"/> for none.</typeparam>
public abstract class Transform<TOptions> : Transform
    where TOptions : class
{
    /// <summary>The validated settings.</summary>
    public TOptions Options => (TOptions)BoundOptions;
}
