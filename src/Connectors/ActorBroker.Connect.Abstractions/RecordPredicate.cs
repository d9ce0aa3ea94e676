namespace ActorBroker.Connect;

/// <summary>Derive from <see cref="RecordPredicate{TOptions}"/>.</summary>
public abstract class RecordPredicate : Plugin
{
    private protected RecordPredicate()
    {
    }

    /// <summary>Whether the transform applies to a record.</summary>
    public abstract bool Test(ConnectRecord record);
}

/// <summary>Selects the records that a transform applies to.</summary>
/// <typeparam name="TOptions">A class whose properties have a <see cref="SettingAttribute"/>, or <see cref="object"/> for none.</typeparam>
public abstract class RecordPredicate<TOptions> : RecordPredicate
    where TOptions : class
{
    /// <summary>The validated settings.</summary>
    public TOptions Options => (TOptions)BoundOptions;
}
