namespace ActorBroker.Connect;

/// <summary>Makes a setting's allowed values case-sensitive, and retains the empty items of a list, as Kafka does.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class VerbatimSettingAttribute : Attribute;
