namespace ActorBroker.Model.Security;

/// <summary>A password or a key in the settings. It is not shown by accident: as text it is nothing but a hint that there is one.</summary>
public sealed record Secret(string Value)
{
    public override string ToString() => "[hidden]";
}
