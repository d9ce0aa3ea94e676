using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>Records next to each other, and what their headers say of their delivery.</summary>
/// <param name="NotBefore">Nobody gets them earlier; zero for no wait.</param>
/// <param name="Priority">Those with more go first, where the group orders its records so.</param>
/// <param name="IsPassedOver">Nobody gets them at all: there is nothing at these offsets, or nothing new.</param>
public readonly record struct ScheduledRecords(Offset First, Offset Last, MonotonicTime NotBefore, byte Priority = 0, bool IsPassedOver = false);
