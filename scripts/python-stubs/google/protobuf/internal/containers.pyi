from typing import MutableMapping, MutableSequence

RepeatedCompositeFieldContainer = MutableSequence
RepeatedScalarFieldContainer = MutableSequence
MessageMap = MutableMapping
ScalarMap = MutableMapping
