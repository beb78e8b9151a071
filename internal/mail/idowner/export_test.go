package idowner

var End = (*Holder).end
