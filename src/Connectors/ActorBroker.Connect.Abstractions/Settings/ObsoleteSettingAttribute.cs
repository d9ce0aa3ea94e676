namespace ActorBroker.Connect;

/// <summary>Rejects a setting when a user submits it. A configuration that a Java worker stored with it still runs.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ObsoleteSettingAttribute(string advice) : Attribute
{
    public string Advice { get; } = advice;
}
